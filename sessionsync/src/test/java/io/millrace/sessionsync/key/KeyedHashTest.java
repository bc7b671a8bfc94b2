package io.millrace.sessionsync.key;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KeyedHashTest {

    private static final KeyedHash REFERENCE = new KeyedHash(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);

    @Test
    void givesThe64BitsOfThePaper() {
        byte[] message = new byte[15];
        for (int i = 0; i < message.length; i++) {
            message[i] = (byte) i;
        }
        assertThat(REFERENCE.hash64(message, 0, 15)).isEqualTo(0xa129ca6149be45e5L);
        assertThat(REFERENCE.hash64(message, 0, 0)).isEqualTo(0x726fdb47dd0e0e31L);
    }

    @Test
    void hashesAPartOfAnArray() {
        byte[] text = "xxcookie-value-of-some-lengthyy".getBytes(StandardCharsets.US_ASCII);
        byte[] part = "cookie-value-of-some-length".getBytes(StandardCharsets.US_ASCII);
        assertThat(REFERENCE.hash64(text, 2, part.length)).isEqualTo(REFERENCE.hash64(part, 0, part.length));
    }

    @Test
    void hashesANumberAsItsBytes() {
        byte[] bytes = {1, 2, 3, 4, 5, 6, 7, 8};
        assertThat(REFERENCE.hash64(0x0807060504030201L)).isEqualTo(REFERENCE.hash64(bytes, 0, 8));
    }

    @Test
    void dependsOnTheSecret() {
        byte[] text = "session".getBytes(StandardCharsets.US_ASCII);
        assertThat(new KeyedHash(1, 2).hash64(text, 0, 7)).isNotEqualTo(new KeyedHash(1, 3).hash64(text, 0, 7));
    }

    @Test
    void namesEndpointsByPoolAndAddress() {
        Set<Long> hashes = new HashSet<>();
        for (int pool = 0; pool < 10; pool++) {
            for (int i = 0; i < 1_000; i++) {
                hashes.add(Mix.endpoint("pool-" + pool, "10.0." + i / 256 + "." + i % 256 + ":8080"));
            }
        }
        assertThat(hashes).hasSize(10_000).doesNotContain(0L);
    }

    @Test
    void holdsOnlyKeysOfItsLength() {
        assertThat(KeyKind.IPV4.holds(0, 0xffff_ffffL)).isTrue();
        assertThat(KeyKind.IPV4.holds(0, 0x1_0000_0000L)).isFalse();
        assertThat(KeyKind.HASH64.holds(0, -1)).isTrue();
        assertThat(KeyKind.HASH64.holds(1, 0)).isFalse();
        assertThat(KeyKind.IPV6.holds(-1, -1)).isTrue();
    }
}

package io.millrace.proxy.backend.balance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HashKeyTest {
    private static final long EMPTY = 0;
    private static final long TEXT = 5033624138556955628L;
    private static final long V4 = -7492965001191283269L;
    private static final long V6 = -2466398653982444632L;
    private static final int ADDRESS_V4 = 0xC0000201;
    private static final long NETWORK_V6 = 0x20010db8_00000000L;

    private static long key(String text) {
        byte[] bytes = ("<<<" + text + ">>").getBytes(US_ASCII);
        return HashKey.of(bytes, 3, bytes.length - 2);
    }

    @Test
    void textsThatDifferInOneByteOrInLengthHaveDifferentKeys() {
        Set<Long> keys = new HashSet<>();
        int texts = 0;
        for (int length = 0; length < 40; length++) {
            for (int at = 0; at <= length; at++) {
                StringBuilder text = new StringBuilder("a".repeat(length));
                if (at < length) {
                    text.setCharAt(at, 'b');
                }
                keys.add(key(text.toString()));
                texts++;
            }
        }
        assertThat(keys).hasSize(texts);
    }

    @Test
    void theSameBytesHaveTheSameKeyWhereverTheyStand() {
        byte[] bytes = "xxsession-1234567890yyysession-1234567890".getBytes(US_ASCII);
        assertThat(HashKey.of(bytes, 2, 20)).isEqualTo(HashKey.of(bytes, 23, 41));
    }

    @Test
    void numberedTextsAreSpreadEvenlyOverSlotsAndPlaces() {
        int[] slots = new int[100];
        int[] places = new int[100];
        for (int i = 0; i < 100_000; i++) {
            long key = key("user-" + i);
            slots[HashKey.below(100, HashKey.step(key, 0))]++;
            places[(int) (HashKey.place(key) * 100)]++;
        }
        for (int part = 0; part < 100; part++) {
            assertThat(slots[part]).isCloseTo(1000, within(150));
            assertThat(places[part]).isCloseTo(1000, within(150));
        }
    }

    /** A change of these numbers moves clients of running clusters, and needs a word in the changelog. */
    @Test
    void keysAreTheSameInEveryVersion() {
        assertThat(key("")).isEqualTo(EMPTY);
        assertThat(key("session-1234567890")).isEqualTo(TEXT);
        assertThat(HashKey.ofIpv4(ADDRESS_V4)).isEqualTo(V4);
        assertThat(HashKey.ofIpv6(NETWORK_V6)).isEqualTo(V6);
    }
}

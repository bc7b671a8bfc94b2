package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.SecureRandom;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys of session tickets over time. */
class TicketKeysTest {

    private static final long ROTATION = 1_000;

    private static TicketKeys keys(long nowNanos) {
        return new TicketKeys(new SecureRandom(), ROTATION, nowNanos);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, Long.MAX_VALUE - 500, Long.MIN_VALUE})
    void aKeyMakesTicketsForOneTimeAndOpensThemForOneMore(long start) {
        TicketKeys keys = keys(start);
        TicketKeys.Key first = keys.keys().get(0);

        assertThat(keys.rotate(start + ROTATION - 1)).isFalse();
        assertThat(keys.keys()).containsExactly(first);

        assertThat(keys.rotate(start + ROTATION)).isTrue();
        assertThat(keys.keys()).hasSize(2);
        assertThat(keys.keys().get(1)).isSameAs(first);

        assertThat(keys.rotate(start + 2 * ROTATION)).isTrue();
        assertThat(keys.keys()).hasSize(2).doesNotContain(first);
    }

    @Test
    void aKeyThatNobodyHasReplacedInTimeOpensNothingMore() {
        TicketKeys keys = keys(0);
        TicketKeys.Key first = keys.keys().get(0);

        assertThat(keys.rotate(2 * ROTATION)).isTrue();
        assertThat(keys.keys()).hasSize(1).doesNotContain(first);
    }

    @Test
    void noTwoKeysAreAlike() {
        TicketKeys keys = keys(0);
        keys.rotate(ROTATION);
        List<TicketKeys.Key> both = keys.keys();

        assertThat(both.get(0).name()).hasSize(16).isNotEqualTo(both.get(1).name());
        assertThat(both.get(0).aes())
                .hasSize(16)
                .isNotEqualTo(both.get(1).aes())
                .isNotEqualTo(both.get(0).hmac());
    }

    @Test
    void anotherTimeOfRotationKeepsTheKeys() {
        TicketKeys keys = keys(0);
        TicketKeys longer = keys.withRotation(5 * ROTATION);

        assertThat(longer.keys()).isEqualTo(keys.keys());
        assertThat(longer.rotate(ROTATION)).isFalse();
        assertThat(longer.rotate(5 * ROTATION)).isTrue();
    }

    @Test
    void aKeyTellsNobodyItsSecrets() {
        assertThat(keys(0).keys().get(0)).hasToString("Key");
    }
}

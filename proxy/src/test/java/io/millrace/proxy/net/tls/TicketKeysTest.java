package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.transfer.TransferMessage;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    private static void pass(TicketKeys from, TicketKeys to, long laterMillis) throws IOException {
        to.merge(
                TransferMessage.of(new TransferMessage.Kind("keys"), from::share)
                        .body(),
                0,
                System.currentTimeMillis() + laterMillis);
    }

    private static TicketKeys hourly() {
        return new TicketKeys(new SecureRandom(), TimeUnit.HOURS.toNanos(1), 0);
    }

    @Test
    void nodesAgreeOnOneIssuingKeyAndKeepABoundedNumber() throws IOException {
        TicketKeys first = hourly();
        for (int restart = 0; restart < 40; restart++) {
            TicketKeys other = hourly();
            pass(first, other, 0);
            pass(other, first, 0);
            assertThat(other.keys().get(0).name()).isEqualTo(first.keys().get(0).name());
        }
        assertThat(first.keys()).hasSize(16);
    }

    @ParameterizedTest
    @CsvSource({"-60, 1", "-1, 2", "90, 2", "121, 1"})
    void aSharedKeyIsTakenOnlyWithinItsLifetime(int ageMinutes, int keys) throws IOException {
        TicketKeys own = hourly();
        pass(hourly(), own, TimeUnit.MINUTES.toMillis(ageMinutes));
        assertThat(own.keys()).hasSize(keys);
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

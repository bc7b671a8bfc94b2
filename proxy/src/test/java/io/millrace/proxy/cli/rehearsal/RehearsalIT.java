package io.millrace.proxy.cli.rehearsal;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Transport;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
final class RehearsalIT {
    private static final int STEP_TIMEOUT_MILLIS = 20_000;

    /** 80 over HTTP, with five new connections among them, and a quarter of that over TCP. */
    @ParameterizedTest
    @CsvSource({"AUTO, false", "NIO, true"})
    void goesThroughAllExchanges(Transport transport, boolean watching) throws Exception {
        assertThat(new Rehearsal(transport, watching, 80, TimeUnit.SECONDS.toNanos(20)).run())
                .isEqualTo(100);
    }

    @Test
    void addsHttp2Requests() throws Exception {
        assertThat(new Rehearsal(Transport.AUTO, false, 4, TimeUnit.SECONDS.toNanos(20)).run(3))
                .isEqualTo(3 + 4 + 1);
    }

    @Test
    void endsWhenItsTimeIsUp() throws Exception {
        assertThat(new Rehearsal(
                                Transport.AUTO,
                                false,
                                Integer.MAX_VALUE,
                                TimeUnit.MILLISECONDS.toNanos(50),
                                STEP_TIMEOUT_MILLIS)
                        .run())
                .isLessThan(Integer.MAX_VALUE);
    }

    @Test
    void hasNoExchangeWithoutTime() throws Exception {
        assertThat(new Rehearsal(Transport.AUTO, false, 1, 0, STEP_TIMEOUT_MILLIS).run())
                .isZero();
    }
}

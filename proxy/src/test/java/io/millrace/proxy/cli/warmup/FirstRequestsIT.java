package io.millrace.proxy.cli.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Transport;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
final class FirstRequestsIT {

    @ParameterizedTest
    @CsvSource({"AUTO, false, 0", "NIO, true, 0", "AUTO, false, 120"})
    void sendsEveryRequest(Transport transport, boolean checks, int http2) throws IOException {
        assertThat(new FirstRequests(transport, checks, 800, TimeUnit.SECONDS.toNanos(40)).run(http2))
                .isEqualTo(http2 + 800 + 200);
    }

    @Test
    void endsWhenItsTimeIsOver() throws IOException {
        long limitNanos = TimeUnit.MILLISECONDS.toNanos(50);

        assertThat(new FirstRequests(Transport.AUTO, false, Integer.MAX_VALUE, limitNanos).run(0))
                .isLessThan(Integer.MAX_VALUE);
        assertThat(new FirstRequests(Transport.AUTO, false, 1, 0).run(0)).isZero();
    }
}

package io.millrace.proxy.traffic.http.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.http.FieldLines;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.time.Duration;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeepAliveLimitsTest {
    private final KeepAliveLimits limits = new KeepAliveLimits();

    private void respond(String headers) {
        ResponseHead head = new ResponseHead(HttpWorker.responseRules());
        byte[] text = FieldLines.ascii("HTTP/1.1 200 OK\r\n" + headers + "\r\n\r\n");
        head.feed(text, 0, text.length);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        limits.onResponse(head);
    }

    private long idleMillis() {
        return Duration.ofNanos(limits.idleNanos(Duration.ofSeconds(60).toNanos()))
                .toMillis();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            timeout=2                      | 1000
            timeout=1                      | 500
            timeout=0                      | 0
            timeout=5, max=100             | 4000
            max=100,timeout=5              | 4000
            Timeout = "5"; MAX=9           | 4000
            timeout=2.9s                   | 1000
            timeout=9, timeout=3           | 2000
            timeout=600                    | 60000
            timeout=99999999999999999999   | 60000
            timeout=                       | 60000
            timeout=-1                     | 60000
            read-timeout=1, timeouts=1     | 60000
            """)
    void theConnectionIsRetiredBeforeTheAnnouncedTime(String value, long millis) {
        respond("Keep-Alive: " + value);
        assertThat(idleMillis()).isEqualTo(millis);
        assertThat(limits.allowsReuse()).isEqualTo(millis > 0);
    }

    @Test
    void aTimeoutIsRememberedAcrossResponses() {
        respond("keep-alive: max=50\r\nKEEP-ALIVE: timeout=3");
        respond("Server: x");
        assertThat(idleMillis()).isEqualTo(2000);
    }

    @ParameterizedTest
    @CsvSource({"3, 3, 3", "3, 2, 1", "3, 100, 100", "100, 100, 0"})
    void maxMayCountDownOrRepeatTheTotal(int first, int second, int third) {
        respond("Keep-Alive: max=" + first);
        respond("Keep-Alive: max=" + second);
        assertThat(limits.allowsReuse()).isTrue();
        respond("Keep-Alive: max=" + third);
        assertThat(limits.allowsReuse()).isFalse();
    }

    @Test
    void theTimeoutIsFoundAmongAnyOtherParameters() {
        Random random = new Random(1);
        for (int round = 0; round < 2000; round++) {
            int seconds = 2 + random.nextInt(50);
            String parameter = "timeout" + " ".repeat(random.nextInt(2)) + "=" + seconds;
            String value = noise(random) + "," + parameter + ";" + noise(random);
            respond("Keep-Alive: " + (random.nextBoolean() ? value : value.toUpperCase(Locale.ROOT)));
            assertThat(idleMillis()).as(value).isEqualTo(1000L * (seconds - 1));
        }
    }

    private static String noise(Random random) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(12), ' ', 0x7f).forEach(text::appendCodePoint);
        return text.toString();
    }
}

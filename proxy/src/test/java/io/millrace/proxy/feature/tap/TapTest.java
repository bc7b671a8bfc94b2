package io.millrace.proxy.feature.tap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.client.ReportReader;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.tap.Capture;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TapTest {
    private static final long SECOND = 1_000_000_000;
    private static final Config CONFIG = TestNode.config(1, """
            listeners:
              - { name: web, bind: ":1", protocol: http, routes: [ { name: api, pool: app } ] }
              - { name: other, bind: ":2", protocol: http, routes: [ { name: other, pool: other } ] }
            pools: [ { name: app, endpoints: [ "127.0.0.1:9" ] }, { name: other, endpoints: [ "127.0.0.1:9" ] } ]
            """);

    private long nowNanos = SECOND;

    private Tap tap(Map<String, Object> request) throws Problem {
        Tap tap = new Tap(
                new TapFilter(
                        ReportReader.MAPPER.convertValue(request, TapRequest.class),
                        new InForce(CONFIG, List.of(), List.of())),
                "ann",
                () -> nowNanos,
                (ended, reason) -> {});
        assertThat(tap.take()).hasSize(1);
        return tap;
    }

    private Tap offer(Tap tap, int count) {
        Course course = new Course();
        course.toldInstead(503);
        Capture capture = new Capture(
                new Capture.Arrival("web", Spoken.HTTP_2, InetAddress.getLoopbackAddress(), "api", "abc123"),
                new Capture.RequestLine("GET", "a.test", "/api/x"),
                nowNanos - SECOND,
                false);
        for (int i = 0; i < count; i++) {
            tap.report(
                    capture,
                    new Capture.State(course, "app", null, null, null, new Capture.Result(Cause.BACKEND_5XX, null)),
                    nowNanos);
        }
        return tap;
    }

    @ParameterizedTest
    @CsvSource(delimiter = ' ', textBlock = """
            listener web other
            route api other
            pool app other
            client 127.0.0.0/8 127.0.0.2
            host A.test a.tes
            path /api /x
            method get POST
            requestId abc bc
            status 5xx 4xx
            status 401,503 502,504
            outcome shed,failed served
            slowerThan 999ms 1001ms
            """)
    void filters(String name, String matching, String other) throws Problem {
        assertThat(offer(tap(Map.of(name, matching)), 1).take()).hasSize(1);
        assertThat(offer(tap(Map.of(name, other)), 1).take()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "listener,x",
        "route,x",
        "pool,x",
        "client,a.test",
        "host,a:80",
        "path,/a?b=1",
        "status,5x",
        "outcome,bad",
        "slowerThan,5",
        "duration,2h",
        "limit,0",
        "endpoint,a"
    })
    void refusesBadFilters(String name, String value) {
        assertThatThrownBy(() -> tap(Map.of(name, value))).hasMessageContaining(": " + value + " (expected: ");
    }

    @Test
    void limitsTheRateAndTheQueueAndReportsTheLoss() throws Problem {
        Tap tap = offer(tap(Map.of("limit", 1000)), 150);
        assertThat(tap.status().shown()).isEqualTo(Tap.MAX_PER_SECOND);
        for (int second = 0; second < 3; second++) {
            nowNanos += SECOND;
            offer(tap, 150);
        }
        assertThat(tap.take())
                .hasSize(Tap.MAX_QUEUED + 1)
                .endsWith(new TapEvent(null, null, 600L - Tap.MAX_QUEUED, null, null));
        nowNanos += SECOND;
        assertThat(offer(tap, 1).take()).hasSize(1);
    }

    @Test
    void endsAtItsLimitOrItsTime() throws Problem {
        Tap limited = offer(tap(Map.of("limit", 2)), 3);
        assertThat(limited.take()).hasSize(2);
        assertThat(limited.end("disconnect").ended()).isEqualTo("limit");

        Tap timed = tap(Map.of());
        nowNanos += 59 * SECOND;
        assertThat(timed.ended()).isFalse();
        nowNanos += SECOND;
        assertThat(timed.ended()).isTrue();
        assertThat(timed.end("disconnect").ended()).isEqualTo("time");
    }
}

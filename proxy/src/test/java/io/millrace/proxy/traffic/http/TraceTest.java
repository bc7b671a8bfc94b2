package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.stats.trace.SpanQueue;
import io.millrace.proxy.traffic.accesslog.AccessRecord;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TraceTest {
    private static final HeadRules RULES = new HeadRules(65_536, 16_384, 100, HeadRules.UnderscoreNames.DROP);
    private static final String THEIRS = "traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-";
    private static final int REQUESTS = 10_000;

    private static RequestHead head(String line) {
        return head("/", line);
    }

    private static RequestHead head(String target, String line) {
        RequestHead head = new RequestHead(RULES);
        byte[] bytes = ("GET " + target + " HTTP/1.1\r\nHost: a\r\n" + line + "\r\n").getBytes(US_ASCII);
        System.arraycopy(bytes, 0, head.room(bytes.length), head.filled(), bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        return head;
    }

    /** Who is believed decides for his own traces; of all others this node's share is told. */
    @ParameterizedTest
    @CsvSource({
        "nobody,    , 0,    0",
        "nobody,    , 0.25, 0.25",
        "nobody,    , 1,    1",
        "stranger, 01, 0,    0",
        "stranger, 01, 0.25, 0.25",
        "stranger, 01, 1,    1",
        "stranger, 00, 1,    0",
        "believed, 01, 0,    1",
        "believed, 00, 1,    0"
    })
    void spansAreToldOfSoManyTraces(String caller, String flags, double sample, double expected) {
        RequestHead head = head(flags == null ? "" : THEIRS + flags + "\r\n");
        Tracing tracing = new Tracing("web", sample, new SpanQueue(() -> {}));
        SplittableRandom random = new SplittableRandom(7);
        Trace trace = new Trace();
        int told = 0;
        for (int i = 0; i < REQUESTS; i++) {
            trace.begin(head, tracing, caller.equals("believed"), random);
            told += trace.spannedOrNull() == null ? 0 : 1;
        }
        double tolerance = expected == 0 || expected == 1 ? 0 : 0.02;
        assertThat(told / (double) REQUESTS).isBetween(expected - tolerance, expected + tolerance);
    }

    @Test
    void aSpanKeepsTheBeginningOfALongPath() {
        RequestHead head = head("/" + "x".repeat(10_000) + "?secret", "");
        Trace trace = new Trace();
        trace.begin(head, new Tracing("web", 1, new SpanQueue(() -> {})), true, new SplittableRandom(7));
        assertThat(trace.spannedOrNull().path()).isEqualTo("/" + "x".repeat(AccessRecord.MAX_TEXT_BYTES - 1));
    }
}

package io.millrace.proxy.feature.otlp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.stats.trace.SpanQueue;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A collector is told by OTLP what a node has seen. */
@ExtendWith(CleanState.class)
@Tag("lab")
class CollectorsIT {
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
    private static final String THEIRS = "00-" + TRACE + "-00f067aa0ba902b7-01";

    /** Spans: 4,096 in the queue, and 512 that a collector is being told. */
    private static final int MORE_THAN_MAY_WAIT = 5_000;

    private static final String GET = "GET /here?secret HTTP/1.1\r\nHost: a\r\n";

    /** All bodies by their path: protobuf, in which texts and ids stand as they are. */
    private final Map<String, String> told = new ConcurrentHashMap<>();

    private HttpServer collector;

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(
                BackendScript.http(request -> Answers.ok(request.fields().one("traceparent"))));
        collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        collector.createContext("/", call -> {
            told.merge(
                    call.getRequestURI().getPath(),
                    new String(call.getRequestBody().readAllBytes(), ISO_8859_1),
                    String::concat);
            call.sendResponseHeaders(200, -1);
            call.close();
        });
        collector.start();
    }

    /** The JDK's server never closes a connection that it accepts while it stops, so no call may be under way. */
    @AfterEach
    void stop() {
        Await.until(
                Duration.ofSeconds(6 * Push.CALL_SECONDS),
                () -> "the last call is over",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("millrace-otlp")));
        collector.stop(0);
    }

    private TestNode node(int port) throws Exception {
        return node(port, "100%");
    }

    private TestNode node(int port, String sample, String... listenerLines) throws Exception {
        return TestNode.start(
                Setup.http(List.of(listenerLines), List.of(), backend.address()) + """
                metrics: { otlp: { url: "http://127.0.0.1:%1$d/v1/metrics", interval: 1s } }
                tracing: { sample: %2$s, otlp: { url: "http://127.0.0.1:%1$d/v1/traces", interval: 100ms } }
                """.formatted(port, sample));
    }

    private static String bytes(String hex) {
        return new String(HexFormat.of().parseHex(hex), ISO_8859_1);
    }

    @Test
    void requestsAreSpansBetweenTheirCallerAndTheirEndpoint() throws Exception {
        try (TestNode node = node(collector.getAddress().getPort())) {
            String sent = node.exchange(GET + "\r\n").text();
            String[] parts = sent.split("-");
            Await.until("the span", () -> told.getOrDefault("/v1/traces", "").contains(bytes(parts[1])));
            assertThat(told.get("/v1/traces"))
                    .contains(
                            bytes(parts[2]),
                            "GET",
                            "url.path",
                            "/here",
                            "millrace.endpoint",
                            backend.address(),
                            "service.name")
                    .doesNotContain("secret");
        }
    }

    @Test
    @Tag("admin")
    void aTraceOfAStrangerIsToldByTheSameShareAndGoesOnUnderThisSpan() throws Exception {
        try (TestNode node = node(collector.getAddress().getPort())) {
            String sent =
                    node.exchange(GET + "traceparent: " + THEIRS + "\r\n\r\n").text();
            assertThat(sent).startsWith("00-" + TRACE + "-").endsWith("-01").doesNotContain("00f067aa0ba902b7");
            Await.until("the span", () -> told.getOrDefault("/v1/traces", "").contains(bytes(TRACE)));
            assertThat(told.get("/v1/traces")).contains(bytes("00f067aa0ba902b7"), bytes(sent.split("-")[2]));
        }
    }

    @Test
    @Tag("admin")
    void aStrangerCannotHaveItsTracesToldWhereNoneAre() throws Exception {
        try (TestNode node = node(collector.getAddress().getPort(), "0%")) {
            assertThat(node.exchange(GET + "traceparent: " + THEIRS + "\r\n\r\n")
                            .text())
                    .isEqualTo(THEIRS);
        }
        assertThat(told).doesNotContainKey("/v1/traces");
    }

    @Test
    @Tag("admin")
    void aTrustedProxyDecidesItselfWhichTracesAreToldAlsoOverHttp2() throws Exception {
        String[] trusting = {"forwarded: { trusted-proxies: [ 127.0.0.1 ] }", "http2: { enabled: on }"};
        try (TestNode node = node(collector.getAddress().getPort(), "0%", trusting);
                Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, Http2Client.request("GET", "/here", "traceparent", THEIRS));
            String sent = client.answer(1).body();
            assertThat(sent).startsWith("00-" + TRACE + "-").endsWith("-01").isNotEqualTo(THEIRS);
            Await.until("the span", () -> told.getOrDefault("/v1/traces", "").contains(bytes(sent.split("-")[2])));
            assertThat(told.get("/v1/traces")).contains(bytes("00f067aa0ba902b7"), "/here", backend.address());
        }
    }

    @Test
    void metersAreToldFromTimeToTimeAndAtTheEnd() throws Exception {
        String text = Setup.http(backend.address())
                + "metrics: { otlp: { url: \"http://127.0.0.1:%d/%s\", interval: %s } }\n";
        int port = collector.getAddress().getPort();
        try (TestNode node = TestNode.start(text.formatted(port, "often", "1s"))) {
            Await.until("two calls", () -> node.meter("millrace.otlp.calls", "result", "ok") >= 2);
        }
        try (TestNode node = TestNode.start(text.formatted(port, "v1/metrics", "1m"))) {
            Await.until("the call at the start", () -> told.remove("/v1/metrics") != null);
            node.exchange(GET + "\r\n");
        }
        Await.until("the call at the end", () -> told.containsKey("/v1/metrics"));
        assertThat(told.get("/v1/metrics"))
                .contains(
                        "millrace.route.requests",
                        "millrace.route.answer.seconds",
                        "Completed requests by the status class sent to the client");
    }

    @Test
    @Tag("admin")
    void aCollectorThatIsNamedLaterLearnsSinceWhenMetersCount() throws Exception {
        int port = collector.getAddress().getPort();
        String text = Setup.http(backend.address())
                + "metrics: { otlp: { url: \"http://127.0.0.1:%d/%s\", interval: 1s } }\n";
        long startNanos = TimeUnit.MILLISECONDS.toNanos(
                ManagementFactory.getRuntimeMXBean().getStartTime());
        byte[] encoded = ByteBuffer.allocate(Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(startNanos)
                .array();
        String start = new String(encoded, ISO_8859_1);
        try (TestNode node = TestNode.start(text.formatted(port, "first"))) {
            Await.until(
                    "the start time at the first",
                    () -> told.getOrDefault("/first", "").contains(start));
            node.reload(text.formatted(port, "second"));
            Await.until(
                    "the start time at the second",
                    () -> told.getOrDefault("/second", "").contains(start));
        }
    }

    /** Each full batch leaves long before the interval is over. */
    @Test
    @Tag("admin")
    void aBusyNodeTellsItsSpansAheadOfTime() throws Exception {
        String traces = "tracing: { sample: 100%%, otlp: { url: \"http://127.0.0.1:%d/v1/traces\", interval: 1m } }\n";
        try (TestNode node = TestNode.start(Setup.http(List.of(), List.of(), backend.address())
                        + traces.formatted(collector.getAddress().getPort()));
                RawClient client = node.connect()) {
            for (int batch = 0; batch < 2; batch++) {
                double calls = node.meter("millrace.otlp.calls", "result", "ok");
                for (int i = 0; i < SpanQueue.BATCH; i++) {
                    assertThat(client.exchange(GET + "\r\n").status()).isEqualTo(200);
                }
                Await.until("a call", () -> node.meter("millrace.otlp.calls", "result", "ok") > calls);
            }
            assertThat(node.meter("millrace.spans.dropped")).isZero();
        }
    }

    @Test
    @ExpectedLog("the collector 127.0.0.1 does not take")
    @Tag("soak")
    void aCollectorThatNeverAnswersCostsSpansAndNoTraffic() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                TestNode node = node(silent.getLocalPort());
                RawClient client = node.connect()) {
            for (int i = 0; i < MORE_THAN_MAY_WAIT; i++) {
                assertThat(client.exchange(GET + "\r\n").status()).isEqualTo(200);
            }
            assertThat(node.meter("millrace.spans.dropped")).isPositive();
        }
    }

    @Test
    @ExpectedLog({"the collector 127.0.0.1 does not take spans", "the collector 127.0.0.1 does not take meters"})
    @Tag("admin")
    void aCollectorThatIsGoneCostsSpansAndNoTraffic() throws Exception {
        try (TestNode node = node(ReservedPort.next())) {
            for (int i = 0; i < 20; i++) {
                assertThat(node.exchange(GET + "\r\n").status()).isEqualTo(200);
            }
            // The exporter retries for most of a call's timeout before it fails.
            Duration bound = Duration.ofSeconds(6 * Push.CALL_SECONDS);
            Await.until(bound, () -> "it is counted", () -> node.meter("millrace.otlp.calls", "result", "failed") > 0);
            Await.until(bound, () -> "spans are dropped", () -> node.meter("millrace.spans.dropped") > 0);
        }
    }
}

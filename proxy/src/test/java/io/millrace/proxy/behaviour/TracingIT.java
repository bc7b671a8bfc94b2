package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ObjectMapper;

/** What endpoints are told of the trace that a request belongs to. */
@ExtendWith(CleanState.class)
class TracingIT {
    private static final String THEIRS = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    private static final String STATE = "tracestate: congo=t61rcWkgMzE\r\n";
    private static final String FORM = "00-[0-9a-f]{32}-[0-9a-f]{16}-";

    @TempDir
    private Path folder;

    private final LinkedBlockingQueue<WireRequest> arrived = new LinkedBlockingQueue<>();

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private Http2Backend newer;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void startBackends() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            arrived.add(request);
            return Answers.ok("ok");
        }));
        newer = Http2Backend.start(call -> call.ok(call.field("traceparent") + " " + call.field("tracestate")));
    }

    private void start(String tracing) throws Exception {
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    access-log: { to: %s/access.log }
                    routes: [ { match: { path: /new }, pool: new }, { pool: app } ]
                pools:
                  - { name: app, zones: [ { name: a, endpoints: [ "%s" ] } ] }
                  - { name: new, upstream-protocol: h2, zones: [ { name: a, endpoints: [ "%s" ] } ] }
                %s
                """.formatted(folder, backend.address(), newer.address(), tracing));
    }

    private Fields sent(String lines) throws Exception {
        node.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + lines + "\r\n");
        return arrived.poll(10, TimeUnit.SECONDS).fields();
    }

    @Test
    void aTraceIsPassedOnAsItCame() throws Exception {
        start("tracing: { sample: 0% }");
        Fields fields = sent("TraceParent: " + THEIRS + "\r\n" + STATE);
        assertThat(fields.one("traceparent")).isEqualTo(THEIRS);
        assertThat(fields.one("tracestate")).isEqualTo("congo=t61rcWkgMzE");
        String text = node.exchange("GET /new HTTP/1.1\r\nHost: a\r\ntraceparent: " + THEIRS + "\r\n" + STATE + "\r\n")
                .text();
        assertThat(text).isEqualTo(THEIRS + " congo=t61rcWkgMzE");
    }

    @Test
    void clientsOfHttp2HaveTracesToo() throws Exception {
        start("tracing: { sample: 0% }");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/new");
            assertThat(client.answer(1).body()).matches(FORM + "00 null");
            client.headers(3, true, Http2Client.request("GET", "/", "traceparent", THEIRS, "tracestate", "a=b"));
            client.answer(3);
        }
        Fields fields = arrived.poll(10, TimeUnit.SECONDS).fields();
        assertThat(fields.one("traceparent") + " " + fields.one("tracestate")).isEqualTo(THEIRS + " a=b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0%", "100%"})
    void aTraceBeginsWhereThereIsNone(String sample) throws Exception {
        start("tracing: { sample: " + sample + " }");
        String flags = sample.equals("0%") ? "00" : "01";
        String first = sent("").one("traceparent");
        assertThat(first).matches(FORM + flags);
        assertThat(sent("").one("traceparent")).matches(FORM + flags).isNotEqualTo(first);
        assertThat(node.exchange("GET /new HTTP/1.1\r\nHost: a\r\n\r\n").text()).matches(FORM + flags + " null");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01\r\n",
                "traceparent: " + THEIRS + "\r\ntraceparent: " + THEIRS + "\r\n",
                ""
            })
    void whatIsNoTraceIsReplacedWithAllThatWasSaidOfIt(String lines) throws Exception {
        start("tracing: { sample: 0% }");
        Fields fields = sent(lines + STATE);
        assertThat(fields.one("traceparent")).matches(FORM + "00").doesNotContain("4bf92f35");
        assertThat(fields.has("tracestate")).isFalse();
    }

    @Test
    void withoutTracingNothingIsReadAndNothingBegins() throws Exception {
        start("");
        assertThat(sent("").has("traceparent")).isFalse();
        assertThat(sent("traceparent: whatever\r\n").one("traceparent")).isEqualTo("whatever");
    }

    @Test
    void theAccessLogHasWhatTheEndpointWasSent() throws Exception {
        start("tracing: {}");
        String own = sent("").one("traceparent");
        sent("traceparent: " + THEIRS + "\r\n");
        Path log = folder.resolve("access.log");
        Await.until("two lines", () -> Files.exists(log) && lines(log).length == 2);
        for (String line : lines(log)) {
            assertThat(new ObjectMapper().readTree(line).get("traceparent").asString())
                    .isIn(own, THEIRS);
        }
    }

    private static String[] lines(Path log) {
        try {
            return Files.readString(log).split("\n");
        } catch (java.io.IOException e) {
            throw new AssertionError(e);
        }
    }
}

package io.millrace.proxy.behaviour;

import static io.millrace.proxy.testing.Http2Client.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Long polls, slow full-duplex requests and large numbers of open gRPC streams are not cut or starved. */
@ExtendWith(CleanState.class)
@Tag("lab")
class LongRequestsIT {
    private static final List<String> SHORT_BODY_GRACE =
            List.of("http2: { enabled: on }", "timeouts: { request-body: 1s }");
    private static final String EARLY_HEAD = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n";

    @Test
    void aLongPollMayTakeAMinuteByDefault() {
        var pool = TestNode.config(1, Setup.http(List.of(), List.of(), "127.0.0.1:1"))
                .pools()
                .get(0);

        assertThat(pool.timeouts().responseHead()).isEqualTo(Duration.ofSeconds(60));
    }

    @Test
    @ExpectedLog("are not verified")
    void aSlowGrpcStreamOutlivesTheBodyRateWhenTheEndpointChoosesHttp2OverTls() throws Exception {
        try (Http2Backend backend = Http2Backend.startTls(Certificates.ecdsa("localhost"), call -> call.ok("done"));
                TestNode node = TestNode.start(
                        Setup.http(SHORT_BODY_GRACE, List.of("tls: { verify: false }"), backend.address()));
                Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/", "content-type", "application/grpc"))
                    .data(1, false, "one");

            awaitBodyTimeoutOfALaterRequest(node);

            client.data(1, true, "two");
            assertThat(client.answer(1).body()).isEqualTo("done");
        }
    }

    @Test
    void theBodyRateEndsWithTheResponseHeadOverHttp1() throws Exception {
        try (RecordingBackend backend = duplexBackend();
                TestNode node = TestNode.start(Setup.http(SHORT_BODY_GRACE, List.of(), backend.address()));
                RawClient client = node.connect()) {
            client.send("POST /duplex HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n<");
            Await.until("response begun", () -> unreadBytes(client) > 0);

            awaitBodyTimeoutOfALaterRequest(node);

            assertThat(client.send(">").response().text()).isEqualTo("done");
        }
    }

    @Test
    void theBodyRateEndsWithTheResponseHeadOverHttp2() throws Exception {
        try (RecordingBackend backend = duplexBackend();
                TestNode node = TestNode.start(Setup.http(SHORT_BODY_GRACE, List.of(), backend.address()));
                Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, request("POST", "/duplex", "content-length", "2"))
                    .data(1, false, "<");
            assertThat(client.fields(client.next(Http2Client.HEADERS))).containsEntry(":status", "200");

            awaitBodyTimeoutOfALaterRequest(node);

            client.data(1, true, ">");
            assertThat(client.next(Http2Client.DATA).payload()).asString().isEqualTo("done");
        }
    }

    @ParameterizedTest
    @CsvSource({"900, 1000", "200, 10", "50, 1"})
    void connectionsToAnEndpointGrowWithItsOpenStreams(int streams, int backendLimit) throws Exception {
        Http2Settings settings = new Http2Settings().maxConcurrentStreams(backendLimit);
        List<String> listener = List.of("http2: { enabled: on, max-streams: 1000 }");
        try (Http2Backend backend = Http2Backend.start(settings, LongRequestsIT::respondUnlessWatch);
                TestNode node =
                        TestNode.start(1, Setup.http(listener, List.of("upstream-protocol: h2"), backend.address()));
                Http2Client client = Http2Client.connect(node.web())) {
            String[] watch = request("POST", "/watch", "content-type", "application/grpc");
            for (int i = 0; i < streams; i++) {
                client.headers(2 * i + 1, true, watch);
            }
            Await.until("all streams open", () -> backend.calls().size() == streams);

            int next = 2 * streams + 1;
            assertThat(client.get(next, "/call").answer(next).body()).isEqualTo("done");
        }
    }

    private static void respondUnlessWatch(Http2Backend.Call call) {
        if (!call.field(":path").equals("/watch")) {
            call.ok("done");
        }
    }

    /** Proves that the body grace of every earlier request is over. */
    private static void awaitBodyTimeoutOfALaterRequest(TestNode node) throws IOException {
        assertThat(node.exchange("POST /slow HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n12345")
                        .status())
                .isEqualTo(408);
    }

    /** Sends the response head when it reads {@code <}, and the body when it reads {@code >}. */
    private static RecordingBackend duplexBackend() throws IOException {
        return RecordingBackend.start(connection -> {
            for (int read = connection.stream().read();
                    read >= 0;
                    read = connection.stream().read()) {
                if (read == '<') {
                    connection.send(EARLY_HEAD);
                } else if (read == '>') {
                    connection.send("done");
                }
            }
        });
    }

    private static int unreadBytes(RawClient client) {
        try {
            return client.unreadBytes();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}

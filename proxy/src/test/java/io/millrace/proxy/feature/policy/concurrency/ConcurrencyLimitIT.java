package io.millrace.proxy.feature.policy.concurrency;

import static io.millrace.proxy.testing.EachVersion.HTTP_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tunnel.Http1TunnelBackend;
import io.millrace.proxy.testing.tunnel.TunnelClient;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Concurrency limits over real connections. */
final class ConcurrencyLimitIT {
    private static final String FILE = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                http2: { enabled: on }
                concurrency-limit: { by: { header: X-Key }, max: %d }
                routes:
                  - { match: { path: /held }, pool: silent }
                  - { match: { path: /late }, pool: silent, timeouts: { request: 20ms } }
                  - { match: { path: /chat }, pool: chat }
                  - { match: { path: /free }, pool: app, concurrency-limit: off }
                  - { match: { path: /twice }, pool: app, concurrency-limit: { max: 1 } }
                  - { match: { path: /denied }, pool: app, access: { deny: 127.0.0.1 } }
                  - { match: { path: /cached }, pool: app, cache: on }
                  - { match: { path: /file }, static: { root: '%s' } }
                  - { match: { path: /download }, pool: app, internal-redirect: { prefix: /, root: '%<s' } }
                  - pool: app
            pools:
              - { name: app, endpoints: [ "%s" ] }
              - { name: silent, endpoints: [ "%s" ] }
              - { name: chat, endpoints: [ "%s" ] }
            """;

    @TempDir
    private Path directory;

    private RecordingBackend app;
    private RecordingBackend silent;
    private Http1TunnelBackend chat;
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        Files.write(directory.resolve("file"), new byte[50_000]);
        app = RecordingBackend.start(BackendScript.http(request -> Answers.ok(
                "got " + request.text(),
                request.target().equals("/download")
                        ? "X-Accel-Redirect: /file\r\n"
                        : "Cache-Control: max-age=600\r\n")));
        silent = RecordingBackend.start(BackendScript.silent());
        chat = new Http1TunnelBackend(null);
        node = TestNode.start(2, file(1));
    }

    private String file(int max) {
        return FILE.formatted(max, directory, app.address(), silent.address(), chat.address());
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        app.close();
        silent.close();
        chat.close();
    }

    private RawClient hold() throws IOException {
        int before = silent.connections().size();
        RawClient client = node.connect().send("GET /held HTTP/1.1\r\nHost: a\r\n\r\n");
        Await.until("the request is forwarded", () -> silent.connections().size() > before);
        return client;
    }

    private int status() {
        try {
            return HTTP_1.get(node, "/").status();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void rejectsOnlyTheBusyKeyUntilItsClientLeaves() throws Exception {
        try (RawClient held = hold()) {
            EachVersion.Reply rejected = HTTP_1.get(node, "/");
            assertThat(rejected.status()).isEqualTo(429);
            assertThat(rejected.headers()).containsEntry("retry-after", "1");
            assertThat(HTTP_1.get(node, "/", "x-key", "other").status()).isEqualTo(200);
            assertThat(HTTP_1.get(node, "/free").status()).isEqualTo(200);
            assertThat(node.meter("millrace.policy.actions", "policy", "concurrency-limit", "outcome", "rejected"))
                    .isEqualTo(1);

            held.reset();
            Await.until("the slot is free", () -> status() == 200);
        }
    }

    @Test
    void theAccessLogNamesTheLimit() throws Exception {
        Path log = directory.resolve("access.log");
        node.reload(file(1).replace(
                        "http2: { enabled: on }", "access-log: { to: '" + log + "', format: '%{status} %{failure}' }"));
        try (RawClient held = hold()) {
            assertThat(status()).isEqualTo(429);

            Await.until("the line is written", () -> log.toFile().length() > 0);
            assertThat(log).hasContent("429 concurrency_limited");
            held.reset();
        }
    }

    @Test
    void countsSurviveAChangeOfTheMaximumAndItsReversal() throws Exception {
        try (RawClient held = hold()) {
            node.reload(file(2));
            assertThat(status()).isEqualTo(200);
            node.reload(file(1));
            assertThat(status()).isEqualTo(429);

            held.reset();
            Await.until("the slot is free", () -> status() == 200);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1", "HTTP_2"})
    void eachEndingReleasesExactlyOneSlot(EachVersion http) throws Exception {
        Map<String, Integer> statuses =
                Map.of("/late", 504, "/twice", 200, "/denied", 403, "/cached", 200, "/file", 200, "/download", 200);
        node.reload(file(2));
        try (RawClient held = hold()) {
            for (Map.Entry<String, Integer> each : statuses.entrySet()) {
                for (int round = 0; round < 2; round++) {
                    assertThat(http.get(node, each.getKey()).status())
                            .as(each.getKey())
                            .isEqualTo(each.getValue());
                }
            }
            node.reload(file(1));
            assertThat(status()).isEqualTo(429);
            held.reset();
        }
    }

    @Test
    void aWaitingRequestTakesTheSlotOfAResetStreamAndKeepsItsBody() throws Exception {
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/held").get(3, "/").answer(3).status()).isEqualTo("429");

            ByteArrayOutputStream frames = new ByteArrayOutputStream();
            byte[] post = Http2Client.block(Http2Client.request("POST", "/"));
            frames.write(Http2Client.bytes(Http2Client.HEADERS, Http2Client.END_HEADERS, 5, post));
            frames.write(Http2Client.bytes(Http2Client.DATA, Http2Client.END_STREAM, 5, (byte) 'x'));
            frames.write(Http2Client.bytes(Http2Client.RST_STREAM, 0, 1, new byte[] {0, 0, 0, Http2Client.CANCEL}));
            client.send(frames.toByteArray());

            assertThat(client.answer(5).body()).isEqualTo("got x");
        }
    }

    @Test
    void aResetHttp3StreamReleasesItsSlot() throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "a", Certificates.ecdsa("a", "a.test"));
        String https = "protocol: https\n    http3: on\n    tls: { certificates: { certificate: %s, key: %s } }";
        node.reload(file(1).replace("protocol: http", https.formatted(pem.chain(), pem.key())));
        try (Http3Client client = Http3Client.connect(node.web())) {
            Http3Client.Call held = client.start("POST", "/held").data("x");
            Await.until("the request is forwarded", () -> silent.receivedBytes() > 0);
            assertThat(client.get("/").status()).isEqualTo("429");

            held.reset();
            Await.until("the request has ended", () -> silent.connection(0).seenEndingOrNull() != null);
            assertThat(client.get("/").status()).isEqualTo("200");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"FROM_HTTP1_TO_HTTP1", "FROM_HTTP2_TO_HTTP1"})
    void aWebSocketHoldsItsSlotUntilItCloses(TunnelWay way) throws Exception {
        try (TunnelClient tunnel = way.open(node.web())) {
            assertThat(tunnel.agreed()).isTrue();
            assertThat(status()).isEqualTo(429);

            tunnel.reset();
            Await.until("the slot is free", () -> status() == 200);
        }
    }
}

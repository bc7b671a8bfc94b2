package io.millrace.proxy.feature.policy.errorpages;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The {@code error-pages} policy. */
final class ErrorPagesIT {

    private static final String BUSY =
            "HTTP/1.1 503 Busy\r\nRetry-After: 7\r\nContent-Encoding: br\r\nContent-Length: 4\r\n\r\nbusy";

    @TempDir
    private static Path directory;

    private static RecordingBackend backend;
    private static RecordingBackend dead;
    private static TestNode node;
    private static String config;

    @BeforeAll
    static void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> BUSY));
        dead = RecordingBackend.start(BackendScript.silent());
        dead.refuse();
        Files.writeString(directory.resolve("down.html"), "down");
        Files.writeString(directory.resolve("down.json"), "{}");
        Files.writeString(directory.resolve("bad.html"), "bad");
        config = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    error-pages: { 503: "DIR/down.html", 404: "DIR/bad.html", 400: "DIR/bad.html" }
                    routes:
                      - { match: { path: /dead }, pool: dead }
                      - { match: { path: /closed }, respond: { status: 503 } }
                      - { match: { path: /own }, respond: { status: 503, body: own } }
                      - { match: { path: /busy }, pool: app }
                      - { match: { path: /api }, pool: app, error-pages: { 503: { file: "DIR/down.json", backend: true } } }
                pools:
                  - { name: app, endpoints: [ "%s" ], ejection: off }
                  - { name: dead, endpoints: [ "%s" ], ejection: off, connect-retry: off }
                """.formatted(backend.address(), dead.address()).replace("DIR", directory.toString());
        node = TestNode.start(config);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        backend.close();
        dead.close();
    }

    private static WireResponse get(String path) throws IOException {
        return node.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    }

    @Test
    void replacesOwnErrors() throws IOException {
        try (RawClient client = node.connect()) {
            client.send("HEAD /dead HTTP/1.1\r\nHost: a\r\n\r\nGET /dead HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(client.response("HEAD").fields().one("Content-Length")).isEqualTo("4");
            WireResponse response = client.response();
            assertThat(response.status()).isEqualTo(503);
            assertThat(response.text()).isEqualTo("down");
            assertThat(response.fields().one("Content-Type")).isEqualTo("text/html; charset=utf-8");
        }
        assertThat(node.exchange("GET / HTTP/1.1\r\nno colon\r\n\r\n").text()).isEqualTo("bad");
        assertThat(node.meter("millrace.policy.actions", "policy", "error-pages"))
                .isPositive();
    }

    @Test
    void fillsAFixedResponseWithoutABody() throws IOException {
        assertThat(get("/closed").text()).isEqualTo("down");
        assertThat(get("/own").text()).isEqualTo("own");
    }

    @Test
    void replacesBackendResponsesOnlyWhereAsked() throws IOException {
        assertThat(get("/busy").text()).isEqualTo("busy");
        WireResponse response = get("/api");
        assertThat(response.status()).isEqualTo(503);
        assertThat(response.text()).isEqualTo("{}");
        assertThat(response.fields().one("Retry-After")).isEqualTo("7");
        assertThat(response.fields().has("Content-Encoding")).isFalse();
    }

    @Test
    void servesHttp2ButNotGrpc() throws IOException {
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/dead").answer(1).body()).isEqualTo("down");
            assertThat(client.get(3, "/api").answer(3).body()).isEqualTo("{}");
            client.headers(5, true, Http2Client.request("POST", "/dead", "content-type", "application/grpc"));
            assertThat(client.answer(5).fields()).containsEntry("grpc-status", "14");
            client.headers(7, true, Http2Client.request("POST", "/api", "content-type", "application/grpc"));
            assertThat(client.answer(7).body()).isEqualTo("busy");
        }
    }

    @Test
    void readsPagesAgainOnReloadOnly() throws Exception {
        Files.writeString(directory.resolve("bad.html"), "changed");
        assertThat(get("/unrouted").text()).isEqualTo("bad");
        node.reload(config);
        assertThat(get("/unrouted").text()).isEqualTo("changed");
        Files.writeString(directory.resolve("bad.html"), "bad");
        node.reload(config);
    }
}

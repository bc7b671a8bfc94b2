package io.millrace.proxy.feature.policy.buffering;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.handler.codec.http2.Http2Error;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Buffered uploads, and their retries. */
final class RequestBufferingIT extends BufferingFixture {
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\n";
    private static final String CHUNKED = POST + "Transfer-Encoding: chunked\r\n\r\n";
    private static final String EXPECTING = POST + "Expect: 100-continue\r\nContent-Length: 4\r\n\r\n";
    private static final String UNAVAILABLE = "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n";
    private static final String RETRIES = "retries: { statuses: [ 503 ], methods: [ POST ] }";

    private WireResponse upload(byte[] body, String headerLines) throws IOException {
        try (RawClient client = node.connect()) {
            return client.send(POST + headerLines + "Transfer-Encoding: chunked\r\n\r\n"
                            + Integer.toHexString(body.length) + "\r\n")
                    .send(body)
                    .exchange(body.length == 0 ? "\r\n" : "\r\n0\r\n\r\n");
        }
    }

    private void failFirstRequest() {
        app.script(respondWith(() -> requests.size() == 1 ? UNAVAILABLE : Answers.ok("app")));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 70_000, 5 * MIB})
    void aChunkedBodyGoesOnWithItsLength(int bytes) throws Exception {
        start("");
        assertThat(upload(random(bytes), "").text()).isEqualTo("app");
        assertThat(requests.get(0).fields().one("Content-Length")).isEqualTo("" + bytes);
        assertSame(requests.get(0).body(), random(bytes));
        assertThat(node.exchange(GET).text()).isEqualTo("app");
        assertThat(app.connections()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Content-Length: 4",
                "Content-Length: 9000000000",
                "Content-Length: 4\r\nContent-Type: application/grpc",
                "Content-Length: 4\r\nConnection: upgrade\r\nUpgrade: websocket"
            })
    void anUnfinishedUploadHoldsNoEndpoint(String headers) throws Exception {
        poolKeys = "limits: { per-endpoint: 1 }";
        start("");
        try (RawClient slow = node.connect()) {
            slow.sendSeen(POST + headers + "\r\n\r\nab");
            assertThat(node.exchange(GET).text()).isEqualTo("app");
            assertThat(app.connections()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {40_000, MIB, 9 * MIB + 1})
    void largeBodiesOfKnownLengthStayApartOnOneConnection(int bytes) throws Exception {
        start("");
        String request = POST + "Content-Length: " + bytes + "\r\n\r\n" + new String(random(bytes), ISO_8859_1);
        try (RawClient client = node.connect()) {
            client.send(request + request).halfClose();
            assertThat(List.of(client.response().text(), client.response().text()))
                    .containsOnly("app");
        }
        assertThat(requests).hasSize(2).allSatisfy(each -> assertSame(each.body(), random(bytes)));
    }

    @Test
    void continueComesFromTheNodeAndPipelinedRequestsFollow() throws Exception {
        start("");
        try (RawClient client = node.connect()) {
            assertThat(client.send(EXPECTING).reader().responseHead().status()).isEqualTo(100);
            assertThat(app.connections()).isEmpty();
            client.send("abcd" + CHUNKED + "2\r\nef\r\n0\r\nX-Sum: 7\r\n\r\n" + GET)
                    .halfClose();
            for (int i = 0; i < 3; i++) {
                assertThat(client.response().text()).isEqualTo("app");
            }
        }
        assertThat(requests).extracting(WireRequest::text).containsExactly("abcd", "ef", "");
        assertThat(requests.get(0).fields().has("Expect")).isFalse();
        assertThat(requests.get(1).trailers().one("X-Sum")).isEqualTo("7");
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 401})
    void authenticationComesFirst(int verdict) throws Exception {
        app.script(BackendScript.http(request -> request.target().equals("/auth")
                ? "HTTP/1.1 " + verdict + " X\r\nContent-Length: 0\r\n\r\n"
                : Answers.ok(request.text())));
        start("auth: { forward: { pool: app, path: /auth } }");
        try (RawClient client = node.connect()) {
            assertThat(client.send(EXPECTING).reader().responseHead().status()).isEqualTo(verdict == 200 ? 100 : 401);
        }
        assertThat(node.exchange(CHUNKED + "2\r\nab\r\n0\r\n\r\n").text()).isEqualTo(verdict == 200 ? "ab" : "");
    }

    @ParameterizedTest
    @CsvSource({"max-body: 3, 4, 413", "'', 3, 400", "'timeouts: { stream-idle: 100ms }', 9, 408"})
    void aRefusedBodyNeverReachesTheBackend(String keys, int chunkSize, int status) throws Exception {
        start(keys);
        assertThat(node.exchange(CHUNKED + chunkSize + "\r\nabcd\r\n").status()).isEqualTo(status);
        assertThat(app.connections()).isEmpty();
    }

    @Test
    void theFileHasNoNameAndGoesWithItsClient() throws Exception {
        start("");
        try (RawClient client = node.connect()) {
            client.send(POST + "Content-Length: 9000000\r\n\r\n").send(random(4 * MIB));
            Await.until("the body is on disk", () -> report().usedBytes() > 3 * MIB);
            assertThat(directory).isEmptyDirectory();
            assertThat(node.meter("millrace.buffering.files")).isEqualTo(1);
        }
        assertThat(app.connections()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"app, '', next", "green, '', next", "green, 'access: { deny: [ 127.0.0.0/8 ] }', app"})
    void anUploadFollowsAReloadButNotPastANewGuard(String pool, String keys, String servedBy) throws Exception {
        start("");
        try (RawClient client = node.connect();
                RecordingBackend next = RecordingBackend.start(BackendScript.ok("next"))) {
            client.send(EXPECTING).reader().responseHead();
            Pace.pause(Duration.ofMillis(20));
            node.reload(file(keys, next.address()).replace(": app,", ": " + pool + ","));
            assertThat(client.exchange("abcd").text()).isEqualTo(servedBy);
        }
    }

    @Test
    @Tag("traffic")
    void anUploadFollowsAReloadAfterDiscoveryHasChangedEndpoints() throws Exception {
        Path found = Files.writeString(directory.resolve("found.yaml"), "endpoints: [ '" + app.address() + "' ]");
        String blue = file("", app.address()) + "  - { name: green, health-check: off, discovery: { file: '" + found
                + "' } }\n";
        node = TestNode.start(1, blue);
        try (RecordingBackend next = RecordingBackend.start(BackendScript.ok("next"));
                RawClient client = node.connect()) {
            Files.writeString(found, "endpoints: [ '" + next.address() + "' ]");
            Await.until(
                    "the endpoint is discovered",
                    () -> node.node().context().active().pools().stream()
                            .flatMap(pool -> pool.endpoints().stream())
                            .anyMatch(endpoint -> endpoint.address().getPort() == next.port()));
            client.send(EXPECTING).reader().responseHead();
            Pace.pause(Duration.ofMillis(20));
            node.reload(blue.replace("pool: app", "pool: green"));
            assertThat(client.exchange("abcd").text()).isEqualTo("next");
        }
    }

    @ParameterizedTest
    @CsvSource({"'buffering: { request: 3MiB },', auto, ''", "'', 1MiB, quota is used up", "'', auto, no such directory"
    })
    @ExpectedLog("buffering: ")
    void aBodyThatDoesNotFitIsStreamedWholeAndNotRetried(String keys, String diskQuota, String problem)
            throws Exception {
        quota = diskQuota;
        failFirstRequest();
        start(keys + RETRIES);
        if (problem.contains("directory")) {
            Files.delete(directory);
        }
        assertThat(upload(random(8 * MIB), "").status()).isEqualTo(503);
        assertSame(requests.get(0).body(), random(8 * MIB));
        assertThat(count("overflow")).isEqualTo(1);
        assertThat(problems()).hasSize(problem.isEmpty() ? 0 : 1).allMatch(text -> text.contains(problem));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10, 5 * MIB})
    void aRetryHasTheWholeBodyAndTheMirrorOneCopy(int bytes) throws Exception {
        CompletableFuture<WireRequest> copy = new CompletableFuture<>();
        failFirstRequest();
        try (RecordingBackend mirror =
                RecordingBackend.start(connection -> copy.complete(connection.requestOrNull()))) {
            node = TestNode.start(file(RETRIES + ", mirror: { pool: copy }", app.address())
                    + "  - { name: copy, health-check: off, endpoints: [ '" + mirror.address() + "' ] }\n");
            assertThat(upload(random(bytes), "").status()).isEqualTo(200);
            assertThat(requests).hasSize(2).allSatisfy(request -> assertSame(request.body(), random(bytes)));
            assertSame(Background.result(copy).body(), random(bytes));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", UNAVAILABLE})
    void aBackendThatFailsHalfwayIsRetried(String earlyResponse) throws Exception {
        app.script(connection -> {
            app.script(respondWith(() -> Answers.ok("app")));
            connection.reader().exactly(100_000);
            connection.send(earlyResponse);
            connection.halfClose();
            connection.ending();
        });
        start(RETRIES);
        assertThat(upload(random(9 * MIB), "").status()).isEqualTo(200);
        assertSame(requests.get(0).body(), random(9 * MIB));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            count: 2                        | Key: 1 | 503
            methods: PATCH                  | Key: 1 | 503
            methods: post                   | Foo: 1 | 200
            methods: POST, if-header: Key   | key: 1 | 200
            methods: POST, if-header: Key   | Foo: 1 | 503
            methods: POST, if-header: Key   | Key:   | 503
            """)
    void aPostIsRetriedOnlyIfTheRouteAsks(String keys, String header, int status) throws Exception {
        failFirstRequest();
        start("retries: { statuses: [ 503 ], " + keys + " }");
        assertThat(upload(random(50_000), header + "\r\n").status()).isEqualTo(status);
    }

    @Test
    void http2BodiesAreBufferedAndGrpcIsStreamed() throws Exception {
        poolKeys = "upstream-protocol: h2";
        try (Http2Backend backend = Http2Backend.start(call -> call.ok(call.field("content-length")))) {
            node = TestNode.start(file("", backend.address()));
            try (Http2Client client = Http2Client.connect(node.web())) {
                client.headers(1, false, Http2Client.request("POST", "/form")).data(1, false, "ab");
                client.headers(3, false, Http2Client.request("POST", "/rpc", "content-type", "application/grpc"));
                Await.until("a request has begun", () -> !backend.calls().isEmpty());
                assertThat(backend.calls())
                        .extracting(call -> call.field(":path"))
                        .containsExactly("/rpc");
                assertThat(client.data(1, true, "c").answer(1).body()).isEqualTo("3");
                client.headers(5, false, Http2Client.request("POST", "/empty")).data(5, true, "");
                assertThat(client.answer(5).body()).isEqualTo("0");
            }
            assertThat(upload(random(3 * MIB), "").status()).isEqualTo(200);
            assertSame(backend.calls().get(3).body(), random(3 * MIB));
        }
    }

    @ParameterizedTest
    @CsvSource({"application/grpc, 2", "application/grpc-web+proto, 1"})
    void aClaimOfGrpcHoldsNoEndpointThatNegotiatesHttp1(String type, int connections) throws Exception {
        poolKeys = "limits: { per-endpoint: 1 }, tls: { server-name: a.example, ca: '%s' }"
                .formatted(Certificates.writeAuthority(directory, "ca", Certificates.authority()));
        SSLContext tls = TlsClients.context(
                Certificates.ecdsa("a.example").toKeyManagerFactory().getKeyManagers());
        try (RecordingBackend backend = RecordingBackend.startTls(tls, respondWith(() -> Answers.ok("app")))) {
            node = TestNode.start(1, file("rewrite: { prefix: /v2/ }", backend.address()));
            try (RawClient slow = node.connect()) {
                slow.sendSeen(POST + "Content-Type: " + type + "\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n");
                assertThat(node.exchange(GET).text()).isEqualTo("app");
                assertThat(slow.exchange("2\r\ncd\r\n0\r\n\r\n").text()).isEqualTo("app");
            }
            assertThat(requests).extracting(WireRequest::text).containsExactly("", "abcd");
            assertThat(requests.get(1).target()).isEqualTo("/v2/");
            assertThat(requests.get(1).fields().one("Content-Length")).isEqualTo("4");
            assertThat(backend.connections()).hasSize(connections);
        }
    }

    @Test
    void aRefusedStreamIsSentAgainWhole() throws Exception {
        poolKeys = "upstream-protocol: h2";
        AtomicBoolean refused = new AtomicBoolean();
        try (Http2Backend backend = Http2Backend.start(call -> {
            if (refused.getAndSet(true)) {
                call.ok("app");
            } else {
                call.reset(Http2Error.REFUSED_STREAM);
            }
        })) {
            node = TestNode.start(file("", backend.address()));
            assertThat(upload(random(3 * MIB), "").status()).isEqualTo(200);
            assertSame(backend.calls().get(1).body(), random(3 * MIB));
        }
    }
}

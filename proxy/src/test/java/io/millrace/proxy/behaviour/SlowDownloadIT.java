package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Clients that need longer than the idle timeout for what the kernel has buffered, so that the node writes nothing. */
@Tag("traffic")
@ExtendWith(CleanState.class)
final class SlowDownloadIT {

    private static final String LARGE = "x".repeat(8 << 20);
    private static final String BUFFERED = "x".repeat(1 << 20);
    private static final int INITIAL_WINDOW_SIZE = 4;

    private RecordingBackend backend;
    private TestNode node;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        backend = RecordingBackend.start(connection -> {
            for (WireRequest each = connection.requestOrNull(); each != null; each = connection.requestOrNull()) {
                String control = each.target().equals("/private") ? "private" : "max-age=600";
                connection.send(Answers.ok(body(each.target()), "Cache-Control: " + control + "\r\n"));
            }
        });
        Files.writeString(directory.resolve("file"), LARGE);
        Certificates.PemFiles pem = Certificates.write(directory, "a", Certificates.ecdsa("a"));
        node = TestNode.start(
                2, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    timeouts: { client-idle: 2s }
                    routes:
                      - { match: { path: /plain }, pool: app }
                      - { match: { path: /patient }, pool: patient, cache: on }
                      - { pool: app, cache: on }
                  - name: files
                    bind: 127.0.0.1:0
                    protocol: https
                    tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                    timeouts: { client-idle: 2s }
                    routes: [ { static: { root: "%s" } } ]
                pools:
                  - { name: app, endpoints: [ "%s" ], timeouts: { stream-idle: 2s } }
                  - { name: patient, endpoints: [ "%s" ] }
                """.formatted(pem.chain(), pem.key(), directory, backend.address(), backend.address()));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
        backend.close();
    }

    private static String body(String path) {
        return path.equals("/buffered") ? BUFFERED : LARGE;
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }

    @Test
    @NotOn(value = Transport.NIO, because = "it cannot ask the kernel what a client has acknowledged")
    void aClientThatKeepsReadingGetsTheWholeBody() {
        try (Background threads = new Background()) {
            Map<String, Future<Boolean>> whole = new TreeMap<>();
            for (String path : List.of("/cached", "/private", "/plain", "/buffered")) {
                whole.put("HTTP/1.1 " + path, threads.start(() -> byHttp1(slowSocket(node.web()), path)));
                whole.put("HTTP/2 " + path, threads.start(() -> byHttp2(slowSocket(node.web()), path)));
            }
            whole.put(
                    "TLS",
                    threads.start(() -> byHttp1(TlsClients.secure(slowSocket(node.address("files")), "a"), "/file")));
            assertThat(whole)
                    .allSatisfy((name, result) -> assertThat(result)
                            .as(name)
                            .succeedsWithin(Duration.ofMinutes(1))
                            .isEqualTo(true));
        }
    }

    @Test
    void aClientThatStopsReadingACachedResponseHasThePoolsTimeout() throws IOException {
        try (RawClient patient = node.connect().send(get("/patient"))) {
            for (int cut = 1; cut <= 2; cut++) {
                try (RawClient stopped = node.connect().send(get("/cached"))) {
                    stopped.reader().responseHead();
                    int expected = cut;
                    Await.until(
                            "the client is cut off",
                            () -> node.meter("millrace.http.exchanges.failed", "reason", "stalled") >= expected);
                }
            }
            assertThat(patient.response().body().length).isEqualTo(LARGE.length());
        }
    }

    private static boolean byHttp1(Socket socket, String path) throws IOException {
        try (RawClient client = RawClient.over(socket)) {
            return client.exchange(get(path)).text().equals(body(path));
        }
    }

    private static boolean byHttp2(Socket socket, String path) throws IOException {
        try (Http2Client client = Http2Client.over(socket, INITIAL_WINDOW_SIZE, 1 << 24)) {
            client.frame(Http2Client.WINDOW_UPDATE, 0, 1 << 24).get(1, path);
            return client.answer(1).body().equals(body(path));
        }
    }

    /** Reads about 50 kB a second for its first 5 seconds. */
    private static Socket slowSocket(InetSocketAddress address) throws IOException {
        long slowUntilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
        Socket socket = new Socket() {
            @Override
            public InputStream getInputStream() throws IOException {
                return new FilterInputStream(super.getInputStream()) {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        int bytes = in.read(target, offset, Math.min(length, 2048));
                        if (System.nanoTime() - slowUntilNanos < 0) {
                            LockSupport.parkNanos(bytes * 20_000L);
                        }
                        return bytes;
                    }
                };
            }
        };
        socket.setReceiveBufferSize(8192);
        socket.setSoTimeout(20_000);
        socket.connect(address);
        return socket;
    }
}

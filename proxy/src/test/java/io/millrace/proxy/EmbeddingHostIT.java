package io.millrace.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.CertificateBuilder;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Nodes with most features on, in a JVM without any flag, on each installed JDK. */
@Tag("process")
final class EmbeddingHostIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final byte[] LARGE = text(8 << 20);
    private static final byte[] PAGE = text(200_000);

    private static final String NODE = """
            node: { state-dir: state, shutdown-grace: 1s, prioritize-traffic: true }
            log: { level: error, format: json }
            admin: { bind: "127.0.0.1:0" }
            dns: { servers: [ "127.0.0.1:%3$d" ], timeout: 200ms }
            tracing: { otlp: { url: "http://127.0.0.1:%1$d/traces" } }
            metrics: { otlp: { url: "http://127.0.0.1:%1$d/metrics" } }
            alarms:
              - { name: hook, on: admin-changed, webhook: "http://127.0.0.1:%1$d/alarm" }
              - { name: command, on: admin-changed, command: [ /bin/true ] }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                access-log: { to: access.log }
                routes: &routes
                  - { match: { path: /files/ }, static: { root: www } }
                  - { match: { path: /down, file-exists: down }, respond: { body: down } }
                  - { match: { path: /buffered }, pool: app, buffering: on }
                  - { match: { path: /cached }, pool: app, cache: on }
                  - { match: { path: /compressed }, pool: app, compression: { encodings: [ zstd, br, gzip ] } }
                  - { match: { path: /basic }, pool: app, auth: { basic: { users-file: users } } }
                  - { match: { path: /jwt }, pool: app, auth: { jwt: { issuer: a, audience: a, keys: node.pem } } }
                  - { pool: app, filters: [ { name: pass } ] }
              - name: secure
                bind: 127.0.0.1:0
                protocol: https
                http3: on
                tls: { certificates: { certificate: node.pem, key: node.key } }
                routes: *routes
              - { name: tcp, bind: "127.0.0.1:0", protocol: tcp, pool: found }
              - { name: udp, bind: "127.0.0.1:0", protocol: udp, pool: udp }
            pools:
              - name: app
                overload: on
                health-check: { type: http, path: /health }
                affinity: { table: { on: source } }
                endpoints: [ "127.0.0.1:%1$d" ]
              - { name: found, discovery: { file: endpoints.yaml } }
              - { name: own, discovery: { plugin: { name: none } } }
              - { name: srv, discovery: { srv: _http._tcp.app.test } }
              - { name: consul, discovery: { consul: { service: a, server: "http://127.0.0.1:%1$d" } } }
              - { name: named, endpoints: [ "localhost:%1$d", "app.test:%1$d" ] }
              - { name: tls, tls: { certificate: node.pem, key: node.key, ca: ca.pem }, endpoints: [ "127.0.0.1:%3$d" ] }
              - { name: udp, health-check: off, endpoints: [ "127.0.0.1:%2$d" ] }
            """;

    private static final String CLUSTER = """
            gtm:
              bind: 127.0.0.1:0
              domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
              address-pools: [ { name: east, addresses: [ 127.0.0.1 ] } ]
              services: [ { name: www.gtm.example, policies: [ { default: east } ] } ]
            cluster:
              bind: 127.0.0.1:%d
              peers: [ "127.0.0.1:%d" ]
              ready-within: 1s
              tls: { certificate: node.pem, key: node.key, ca: ca.pem }
            """;

    @TempDir
    Path directory;

    private final HttpClient client =
            HttpClient.newBuilder().sslContext(TlsClients.context()).build();
    private final Queue<String> backendPaths = new ConcurrentLinkedQueue<>();
    private final ExecutorService backendThreads = Executors.newCachedThreadPool();
    private HttpServer backend;
    private DatagramSocket udpBackend;

    private static byte[] text(int length) {
        byte[] random = new byte[length / 2];
        new Random(1).nextBytes(random);
        return HexFormat.of().formatHex(random).getBytes(UTF_8);
    }

    static Stream<Arguments> hosts() throws IOException {
        Path own = Path.of(System.getProperty("java.home"));
        try (Stream<Path> siblings = Files.list(own.getParent())) {
            List<Arguments> all = siblings.filter(home -> Files.isDirectory(home, LinkOption.NOFOLLOW_LINKS))
                    .filter(home ->
                            contentOf(home.resolve("release")).matches("(?s).*JAVA_VERSION=\"(2[5-9]|[3-9]\\d).*"))
                    .map(home -> Arguments.of(home, true))
                    .toList();
            return Stream.concat(all.stream(), Stream.of(Arguments.of(own, false)));
        }
    }

    private static String contentOf(Path file) {
        return Files.exists(file) ? Assertions.contentOf(file.toFile(), UTF_8) : "";
    }

    @BeforeEach
    void startBackends() throws IOException {
        udpBackend = new DatagramSocket(0, LOOPBACK);
        backend = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        backend.createContext("/", exchange -> {
            try (exchange) {
                backendPaths.add(exchange.getRequestURI().getPath());
                byte[] body = exchange.getRequestBody().readAllBytes();
                byte[] response = body.length == 0 ? PAGE : body;
                exchange.getResponseHeaders().add("Content-Type", "text/plain");
                exchange.getResponseHeaders().add("Cache-Control", "max-age=600");
                exchange.sendResponseHeaders(200, response.length);
                exchange.getResponseBody().write(response);
            }
        });
        backend.setExecutor(backendThreads);
        backend.start();
    }

    @AfterEach
    void stopBackends() {
        backend.stop(0);
        backendThreads.shutdownNow();
        udpBackend.close();
    }

    @ParameterizedTest(name = "{0}, with Logback, a cluster and DNS: {1}")
    @MethodSource("hosts")
    void servesAndLeavesTheJvmAsItWas(Path javaHome, boolean full) throws Exception {
        writeConfiguration(full ? CLUSTER : "");
        Process host = new ProcessBuilder(
                        javaHome.resolve("bin/java").toString(), "-cp", classPath(full), EmbeddingHost.class.getName())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
        try {
            Await.until(Duration.ofMinutes(2), this::output, () -> !host.isAlive() || output().contains("\nserving\n"));
            assertThat(output()).contains("\nserving\n");
            sendTraffic();
            Await.until("the webhook is called", () -> backendPaths.contains("/alarm"));
            host.getOutputStream().close();
            assertThat(host.waitFor(1, TimeUnit.MINUTES)).as(this::output).isTrue();
        } finally {
            host.destroyForcibly();
        }
        assertThat(output().lines().filter(line -> line.matches("(clash|left|metrics left): .*|HOST ERROR.*")))
                .containsExactly("left: []", "left: []", "metrics left: 0");
        assertThat(output()).containsPattern("failed: .*cannot bind").doesNotContain("threads still run");
        assertThat(output().contains("HOST INFO still logging"))
                .as(this::output)
                .isEqualTo(full);
        assertThat(host.exitValue()).isZero();
    }

    private void writeConfiguration(String cluster) throws Exception {
        int port = backend.getAddress().getPort();
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.write(
                directory,
                "node",
                Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "localhost")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
        write("www/files/large.txt", new String(LARGE, UTF_8));
        write("users", "ann:" + BCrypt.withDefaults().hashToString(4, "secret".toCharArray()));
        write("endpoints.yaml", "endpoints: [ '127.0.0.1:" + port + "' ]");
        String node = NODE.formatted(port, udpBackend.getLocalPort(), ReservedPort.next());
        int first = ReservedPort.next();
        int second = ReservedPort.next();
        write("node.yaml", node + cluster.formatted(first, second));
        write("other.yaml", node.replace("state-dir: state", "name: other") + cluster.formatted(second, first));
        // The DNS server binds late, when most of the node is running.
        String failing = node + cluster.formatted(first, second);
        write("failing.yaml", failing.replaceFirst("(?s)(.*bind: 127.0.0.1:)0", "$1" + port));
    }

    /** Without the test classes, whose resources set up the log. */
    private String classPath(boolean logback) throws IOException {
        try (InputStream host = EmbeddingHost.class.getResourceAsStream("EmbeddingHost.class")) {
            Files.copy(
                    host,
                    Files.createDirectories(directory.resolve("io/millrace/proxy"))
                            .resolve("EmbeddingHost.class"));
        }
        if (logback) {
            write("logback.xml", """
                    <configuration>
                      <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                        <encoder><pattern>HOST %level %msg%n</pattern></encoder>
                      </appender>
                      <logger name="io.millrace.sessionsync.engine.MemberTcp" level="off"/>
                      <root level="info"><appender-ref ref="out"/></root>
                    </configuration>
                    """);
        } else {
            write(
                    "META-INF/services/org.slf4j.spi.SLF4JServiceProvider",
                    "org.slf4j.helpers.NOP_FallbackServiceProvider");
        }
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.endsWith("test-classes") && (logback || !entry.contains("logback")))
                .collect(Collectors.joining(File.pathSeparator, "." + File.pathSeparator, ""));
    }

    private void write(String name, String content) throws IOException {
        Files.createDirectories(directory.resolve(name).getParent());
        Files.writeString(directory.resolve(name), content);
    }

    private String output() {
        return contentOf(directory.resolve("output"));
    }

    private int port(String name) {
        return Integer.parseInt(output().replaceFirst("(?s).*\n" + name + "=(\\d+).*", "$1"));
    }

    private void sendTraffic() throws Exception {
        assertEchoes("tcp", "/");
        for (String listener : List.of("web", "secure")) {
            assertEchoes(listener, "/");
            assertEchoes(listener, "/buffered");
            assertBody(request(listener, "/files/large.txt"), LARGE);
            assertBody(request(listener, "/cached/" + listener), PAGE);
            assertBody(request(listener, "/cached/" + listener), PAGE);
            assertThat(backendPaths).containsOnlyOnce("/cached/" + listener);
            assertBody(
                    request(listener, "/basic")
                            .header(
                                    "Authorization",
                                    "Basic " + Base64.getEncoder().encodeToString("ann:secret".getBytes(UTF_8))),
                    PAGE);
            assertThat(send(request(listener, "/jwt").header("Authorization", "Bearer a.b.c"))
                            .statusCode())
                    .isEqualTo(401);
            for (String encoding : List.of("zstd", "br")) {
                assertThat(send(request(listener, "/compressed").header("Accept-Encoding", encoding))
                                .headers()
                                .firstValue("Content-Encoding"))
                        .hasValue(encoding);
            }
            byte[] gzip = send(request(listener, "/compressed").header("Accept-Encoding", "gzip"))
                    .body();
            assertThat(new GZIPInputStream(new ByteArrayInputStream(gzip))).hasBinaryContent(PAGE);
        }
        assertThat(send(request("secure", "/")).version()).isEqualTo(HttpClient.Version.HTTP_2);
        try (Http3Client http3 = Http3Client.connect(new InetSocketAddress(LOOPBACK, port("secure")))) {
            assertThat(http3.get("/").body()).hasSize(PAGE.length);
        }
        DatagramPacket relayed = new DatagramPacket(new byte[200], 200);
        udpBackend.setSoTimeout(10_000);
        udpBackend.send(new DatagramPacket(PAGE, 100, LOOPBACK, port("udp")));
        udpBackend.receive(relayed);
        assertThat(relayed.getLength()).isEqualTo(100);

        assertThat(send(request("admin", "/metrics")).statusCode()).isEqualTo(200);
        assertThat(send(request("admin", "/status")).statusCode()).isEqualTo(200);
        assertThat(post("/log-level", "{\"level\":\"error\"}")).contains("embedded");
        assertThat(post("/pools/udp/endpoints/127.0.0.1:" + udpBackend.getLocalPort(), "{\"weight\":2}"))
                .contains("\"weight\":2");
    }

    private String post(String path, String json) throws Exception {
        HttpRequest.Builder request = request("admin", path).header("Content-Type", "application/json");
        return new String(
                send(request.POST(HttpRequest.BodyPublishers.ofString(json))).body(), UTF_8);
    }

    private HttpRequest.Builder request(String listener, String path) {
        boolean secure = listener.equals("secure");
        return HttpRequest.newBuilder(URI.create((secure ? "https" : "http") + "://localhost:" + port(listener) + path))
                .version(secure ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1);
    }

    private HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
        return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .get(1, TimeUnit.MINUTES);
    }

    private void assertEchoes(String listener, String path) throws Exception {
        assertBody(request(listener, path).POST(HttpRequest.BodyPublishers.ofByteArray(LARGE)), LARGE);
    }

    private void assertBody(HttpRequest.Builder request, byte[] expected) throws Exception {
        HttpResponse<byte[]> response = send(request);
        assertThat(Arrays.mismatch(response.body(), expected))
                .as("first wrong byte of %s", response)
                .isEqualTo(-1);
    }
}

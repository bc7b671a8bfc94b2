package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import io.millrace.proxy.Millrace;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node's own HTTP calls to servers with broken addresses, and to servers that ask it to wait. */
@Tag("discovery")
@Timeout(120)
final class OutgoingCallsIT {
    private static final String NODE = "node: { workers: 1, warm-up: off }\n";

    @TempDir
    private Path directory;

    private MillraceProcess run(String yaml, String... options) throws IOException {
        return new MillraceProcess(
                List.of(options),
                "run",
                Files.writeString(directory.resolve("millrace.yaml"), NODE + yaml)
                        .toString());
    }

    @Test
    void aRefusingAndASilentAddressAreSkippedAndTheNameIsStillVerified() throws Exception {
        var identity = new CertificateBuilder()
                .subject("CN=api")
                .addSanDnsName("api")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(directory.resolve("ca.pem"), identity.getCertificatePEM());
        Path hosts = Files.writeString(
                directory.resolve("hosts"), "127.0.0.2 api other\n127.0.0.3 api\n127.0.0.1 api other\n");
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(identity.toKeyManagerFactory().getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        List<List<Object>> seen = new CopyOnWriteArrayList<>();
        server.createContext("/", exchange -> {
            var session = (ExtendedSSLSession) ((HttpsExchange) exchange).getSSLSession();
            seen.add(List.of(exchange.getRequestHeaders().getFirst("Host"), session.getRequestedServerNames()));
            exchange.sendResponseHeaders(503, -1);
            exchange.close();
        });
        server.start();
        int port = server.getAddress().getPort();
        try (ServerSocket silent = new ServerSocket(port, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 3}));
                MillraceProcess node = run("""
                        listeners: { name: web, bind: "127.0.0.1:0", protocol: http, pool: a }
                        pools:
                          - { name: a, discovery: { kubernetes: { service: a, server: "https://api:%1$d", ca-file: ca.pem } } }
                          - { name: b, discovery: { kubernetes: { service: b, server: "https://other:%1$d", ca-file: ca.pem } } }
                        """.formatted(port), "-Djdk.net.hosts.file=" + hosts)) {
            Await.until(
                    Duration.ofMinutes(1),
                    () -> node.lines().toString(),
                    () -> !seen.isEmpty() && node.lines().toString().contains("DNS name matching other"));
            assertThat(seen).containsOnly(List.of("api:" + port, List.of(new SNIHostName("api"))));
            try (Socket abandoned = silent.accept()) {
                abandoned.setSoTimeout(20_000);
                assertThat(abandoned.getInputStream().readAllBytes()).asString().doesNotContain("HTTP/1.1");
            }
        } finally {
            server.stop(0);
        }
    }

    /** The source that is not asked to wait serves as the clock. */
    @Test
    void everyCallerWaitsForRetryAfter() throws Exception {
        List<String> held = new CopyOnWriteArrayList<>();
        AtomicInteger others = new AtomicInteger();
        BackendScript busy = BackendScript.http(request -> {
            if (request.target().startsWith("/clock")) {
                others.incrementAndGet();
                return "HTTP/1.1 429 Busy\r\nContent-Length: 0\r\n\r\n";
            }
            held.add(request.target());
            return "HTTP/1.1 429 Busy\r\nRetry-After: Fri, 01 Jan 2100 00:00:00 GMT\r\nContent-Length: 0\r\n\r\n";
        });
        try (RecordingBackend server = RecordingBackend.start(busy);
                MillraceProcess node = run("""
                        listeners:
                          - name: web
                            bind: 127.0.0.1:0
                            protocol: http
                            auth: { jwt: { issuer: a, audience: b, keys: "http://HOST/jwks" } }
                            pool: a
                        pools:
                          - { name: a, discovery: { kubernetes: { service: a, server: "http://HOST/kubernetes" } } }
                          - { name: b, discovery: { consul: { service: b, server: "http://HOST/consul" } } }
                          - { name: c, discovery: { consul: { service: c, server: "http://HOST/clock" } } }
                          - { name: d, endpoints: [ "HOST" ], health-check: { type: http, path: /check } }
                        kubernetes: { server: "http://HOST/controller" }
                        metrics: { otlp: { url: "http://HOST/otlp", interval: 1s } }
                        demand-report: { address-pool: east, to: [ "http://HOST/demand" ] }
                        alarms: [ { name: pager, on: [ endpoint-down, pool-empty ], webhook: "http://HOST/webhook" } ]
                        """.replace("HOST", server.address()))) {
            Await.until(
                    Duration.ofSeconds(50),
                    () -> held + " " + node.lines(),
                    () -> others.get() > 5
                            && Stream.of(
                                            "/jwks",
                                            "/kubernetes",
                                            "/consul",
                                            "/controller",
                                            "/otlp",
                                            "/demand",
                                            "/webhook")
                                    .allMatch(held.toString()::contains));
            assertThat(held).filteredOn(target -> !target.equals("/check")).doesNotHaveDuplicates();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pools: { name: a, discovery: { kubernetes: { service: a, server: 'http://api_server:6080' } } }",
                "listeners: { name: a, bind: '127.0.0.1:0', protocol: http, auth: { jwt: { keys: 'http://a_b/keys' } } }"
            })
    void theRefusalOfAHostNamesItsUnderscore(String yaml) {
        assertThatThrownBy(Millrace.builder().yaml(yaml)::start).hasMessageContaining("has an underscore");
    }
}

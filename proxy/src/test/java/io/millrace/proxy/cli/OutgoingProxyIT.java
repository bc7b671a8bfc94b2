package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every kind of outgoing call, from real processes behind a {@link PasswordProxy}. Only {@code direct.test} resolves. */
@Tag("lab")
final class OutgoingProxyIT {
    @TempDir
    private Path directory;

    private record Arrival(String host, String path, Headers headers) {}

    private final List<Arrival> arrivals = new CopyOnWriteArrayList<>();
    private final List<HttpServer> origins = new ArrayList<>();
    private PasswordProxy proxy;
    private String direct;
    private volatile Map<String, String> redirects = Map.of();

    /** Callers with a {@code ca-file} meet a CA that is not in the trust store. */
    @BeforeEach
    void startServers() throws Exception {
        X509Bundle privateCa = Certificates.newAuthority("private");
        Files.writeString(directory.resolve("ca.pem"), privateCa.getCertificatePEM());
        Files.writeString(directory.resolve("token"), "origin-token-0123456789");
        Files.writeString(directory.resolve("headers"), "Authorization: Bearer origin-token-0123456789\n");
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 direct.test\n");
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", Certificates.authority().getCertificate());
        try (OutputStream out = Files.newOutputStream(directory.resolve("trust"))) {
            trusted.store(out, new char[0]);
        }
        int plain = listen(HttpServer.create());
        int wellKnown = listen(https(Certificates.ecdsa("hook.test", "collector.test")));
        int other = listen(https(Certificates.server(
                privateCa,
                Algorithm.ecp256,
                "ca.test",
                "consul.test",
                "kube.test",
                "keys.test",
                "gtm.test",
                "node.test",
                "direct.test")));
        redirects = Map.of(
                "/directory",
                "https://direct.test:" + other + "/moved",
                "/moved",
                "https://ca.test/back",
                "/back",
                "http://ca.test/plain");
        direct = "direct.test:" + plain;
        proxy = new PasswordProxy(head -> !head.startsWith("CONNECT")
                ? plain
                : head.matches("(?s)CONNECT (hook|collector).*") ? wellKnown : other);
    }

    private static HttpsServer https(X509Bundle certificate) throws Exception {
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(certificate.toKeyManagerFactory().getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create();
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        return server;
    }

    /** The CA redirects to a host in {@code no_proxy}, that one back to the CA, and the CA then to plain HTTP. */
    private int listen(HttpServer origin) throws IOException {
        origins.add(origin);
        origin.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        origin.createContext("/", call -> {
            try (call) {
                String path = call.getRequestURI().getPath();
                call.getRequestBody().readAllBytes();
                arrivals.add(new Arrival(call.getRequestHeaders().getFirst("Host"), path, call.getRequestHeaders()));
                call.getResponseHeaders().add("Connection", "close");
                String location = redirects.get(path);
                call.getResponseHeaders().add("Location", String.valueOf(location));
                call.sendResponseHeaders(location == null ? 401 : 302, -1);
            }
        });
        origin.start();
        return origin.getAddress().getPort();
    }

    @AfterEach
    void stopServers() throws IOException {
        proxy.close();
        origins.forEach(origin -> origin.stop(0));
    }

    private MillraceProcess start(String user, String... arguments) throws IOException {
        String url = "http://" + user + "@" + proxy.address();
        return new MillraceProcess(
                List.of("http_proxy=" + url, "https_proxy=" + url, "no_proxy=direct.test"),
                List.of(
                        "-Djdk.net.hosts.file=" + directory.resolve("hosts"),
                        "-Djavax.net.ssl.trustStore=" + directory.resolve("trust")),
                arguments);
    }

    private MillraceProcess startNode(String user, String scheme) throws IOException {
        String yaml = """
                node: { state-dir: state }
                acme: { accept-terms: true, directory: "https://ca.test/directory", ca-file: ca.pem }
                listeners:
                  - name: web
                    bind: "127.0.0.1:0"
                    protocol: https
                    pool: web
                    tls: { acme: [ a.example.com ] }
                    auth: { jwt: { issuer: me, audience: you, keys: "https://keys.test/jwks", ca-file: ca.pem } }
                pools:
                  - { name: web, endpoints: [ "ENDPOINT" ], health-check: { type: tcp } }
                  - name: consul
                    discovery: { consul: { service: a, server: "SCHEME://consul.test", token-file: token TRUST } }
                  - name: forbidden
                    discovery: { consul: { service: a, server: "SCHEME://forbidden.test" } }
                  - name: kube
                    discovery:
                      kubernetes: { service: a, namespace: b, server: "SCHEME://kube.test", token-file: token TRUST }
                alarms:
                  - { name: far, on: endpoint-up, webhook: "SCHEME://hook.test/a", headers-file: headers, retries: 0 }
                  - { name: near, on: endpoint-up, webhook: "http://DIRECT/near", retries: 0 }
                metrics: { otlp: { url: "SCHEME://collector.test/v1/metrics", headers-file: headers, interval: 1s } }
                demand-report: { address-pool: east, to: "SCHEME://gtm.test/lb", token-file: token TRUST }
                """.replace("SCHEME", scheme)
                .replace(" TRUST", scheme.equals("https") ? ", ca-file: ca.pem" : "")
                .replace("ENDPOINT", proxy.address())
                .replace("DIRECT", direct);
        return start(
                user,
                "run",
                Files.writeString(directory.resolve("lb.yaml"), yaml).toString());
    }

    private void awaitFailures(MillraceProcess node, String status, String... callers) throws InterruptedException {
        for (String caller : callers) {
            node.awaitLine(
                    line -> line.contains(caller) && line.contains(status + " through the proxy " + proxy.address()));
        }
        assertThat(node.lines())
                .noneMatch(line -> line.contains("cret") || line.contains(PasswordProxy.ENCODED.substring(0, 8)));
    }

    private void assertOnlyTheOriginsCredentialsArrived(String... hosts) {
        assertThat(arrivals)
                .filteredOn(each ->
                        "Bearer origin-token-0123456789".equals(each.headers().getFirst("Authorization")))
                .extracting(Arrival::host)
                .containsOnly(hosts);
        assertThat(arrivals)
                .noneMatch(each -> each.headers().values().toString().contains(PasswordProxy.ENCODED));
        assertThat(proxy.heads).noneMatch(head -> head.startsWith("CONNECT") && head.contains("origin-token"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void everyCallerGivesThePasswordToTheProxyAlone(String scheme) throws Exception {
        boolean tunnel = scheme.equals("https");
        try (MillraceProcess node = startNode(PasswordProxy.USER, scheme)) {
            awaitFailures(node, tunnel ? "403 for CONNECT" : "403", "forbidden");
            awaitFailures(node, "401", "consul", "kube", "jwt keys", "alarm far", "collector", "demand");
            awaitFailures(node, "302", "acme");
            node.awaitLine(line -> line.contains("alarm near") && !line.contains("through the proxy"));
        }
        assertOnlyTheOriginsCredentialsArrived("kube.test", "hook.test", "collector.test", "gtm.test");
        assertThat(arrivals)
                .extracting(Arrival::path)
                .contains("/near", "/lb/gtm/pools/east/demand", "/back")
                .doesNotContain("/plain");
        assertThat(proxy.heads).noneMatch(head -> head.contains("direct.test"));
    }

    @Test
    void everyCallerNamesTheProxyThatRefusesItsPassword() throws Exception {
        try (MillraceProcess node = startNode("ann:s3-old-secret", "https")) {
            awaitFailures(node, "407", "acme", "consul", "kube", "jwt keys", "alarm far", "collector", "demand");
        }
    }

    @Test
    @Tag("process")
    void ctlUsesTheProxy() throws Exception {
        try (MillraceProcess ctl = start(
                PasswordProxy.USER,
                "ctl",
                "status",
                "--address=https://node.test",
                "--ca=" + directory.resolve("ca.pem"),
                "--token-file=" + directory.resolve("token"))) {
            ctl.awaitLine(line -> line.contains("wants to know who you are"));
            assertOnlyTheOriginsCredentialsArrived("node.test");
        }
        try (MillraceProcess ctl = start("ann:s3-old-secret", "ctl", "status", "--address=http://node.test")) {
            awaitFailures(ctl, "407", "http_proxy");
        }
    }
}

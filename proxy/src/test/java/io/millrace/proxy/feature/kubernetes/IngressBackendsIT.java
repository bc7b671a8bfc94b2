package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.secret;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static io.millrace.proxy.feature.kubernetes.Tenants.GUARD;
import static io.millrace.proxy.feature.kubernetes.Tenants.secureIngress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tls.TlsFront;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which pod a client of an Ingress reaches, and how. */
class IngressBackendsIT {
    private static final String PASS = "ssl-passthrough=true";
    private static final X509Bundle POD = Certificates.ecdsa("pod.test");

    private final List<AutoCloseable> servers = new ArrayList<>();
    private FakeApi api;
    private TestNode node;

    @BeforeEach
    void startApi() throws IOException {
        api = new FakeApi();
        api.apply(
                Ingresses.CLASS,
                service("app"),
                service("other"),
                secret("tls", Certificates.ecdsa("a.test", "www.a.test", "b.test")),
                slice("other", pod("other")));
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        for (AutoCloseable server : servers) {
            server.close();
        }
        api.close();
    }

    private int pod(String name) throws IOException {
        RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> Answers.ok(name)));
        servers.add(backend);
        return port(backend.address());
    }

    private static int port(String address) {
        return Integer.parseInt(address.replaceFirst(".*:", ""));
    }

    private String tlsPod() throws Exception {
        TlsFront front = TlsFront.start(POD, "127.0.0.1:" + pod("app"));
        servers.add(front);
        return slice("app", port(front.address()));
    }

    private List<String> fourPods() throws IOException {
        List<String> addresses = new ArrayList<>();
        for (int n = 0; n < 4; n++) {
            int port = pod("pod" + n);
            api.apply(slice("app", port).replaceFirst("name: app", "name: app" + n));
            addresses.add("127.0.0.1:" + port);
        }
        return addresses;
    }

    private String file(String secureKeys) {
        return """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, path-form: decoded }
                  - { name: secure, bind: "127.0.0.1:0", protocol: https, path-form: decoded, %s }
                kubernetes: { server: "%s", ingress: { listeners: [ web, secure ] }, pool-defaults: { overload: on } }
                """.formatted(secureKeys, api.url());
    }

    private void start(String... manifests) throws Exception {
        api.apply(manifests);
        node = TestNode.start(file(""));
    }

    private static String app(String annotations) {
        return ingress("app", "a.test", annotations, "Prefix / app");
    }

    private static String request(String host, String path, String... headers) {
        return "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n"
                + Stream.of(headers).map(each -> each + "\r\n").collect(Collectors.joining()) + "\r\n";
    }

    private static String result(WireResponse response) {
        return (response.status() + " "
                        + (response.status() == 200
                                ? response.text()
                                : String.join("", response.fields().all("Location"))))
                .strip();
    }

    private String get(String host, String path, String... headers) {
        try {
            return result(node.exchange(request(host, path, headers)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Who has ended TLS, and the result. */
    private String secure(String proxyHeader, String serverName, String host) {
        try (Socket plain = new Socket()) {
            plain.setSoTimeout(RawClient.READ_MILLIS);
            plain.connect(node.address("secure"));
            plain.getOutputStream().write(proxyHeader.getBytes(StandardCharsets.US_ASCII));
            SSLSocket tls = TlsClients.secure(plain, serverName);
            return (tls.getSession().getPeerCertificates()[0].equals(POD.getCertificate()) ? "pod " : "node ")
                    + result(RawClient.over(tls).exchange(request(host, "/")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String secure(String host) {
        return secure("", host, host);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void oneHostIsPassedThroughUntilItGetsAGuard() throws Exception {
        start(
                tlsPod(),
                app(PASS),
                withSpec("tls: [ { secretName: tls } ]", ingress("b", "b.test", "", "Prefix / other")));
        assertThat(List.of(
                        secure("a.test"),
                        secure("A.Test"),
                        secure("b.test"),
                        secure("", "b.test", "a.test"),
                        get("a.test", "/")))
                .containsExactly("pod 200 app", "pod 200 app", "node 200 other", "node 421", "308 https://a.test/");
        try (RawClient open = passedThrough()) {
            api.apply(secureIngress("admin", "a.test", GUARD, "/admin"));
            expectReset(open);
        }
        assertThat(secure("a.test")).isEqualTo("node 200 app");
        Await.until("an Event", () -> api.events().toString().contains("ssl-passthrough is ignored"));
        api.apply(secureIngress("admin", "a.test", "", "/admin"));
        Await.until("TLS ends at the pod", () -> secure("a.test").equals("pod 200 app"));
    }

    private RawClient passedThrough() throws IOException {
        RawClient client = RawClient.over(TlsClients.connect(node.address("secure"), "a.test"));
        assertThat(result(client.exchange(request("a.test", "/")))).isEqualTo("200 app");
        return client;
    }

    @Test
    void anOpenConnectionOutlivesOtherChangesAndTheListenersAccessListApplies() throws Exception {
        start(tlsPod(), secureIngress("app", "a.test", PASS, "/"));
        try (RawClient open = passedThrough()) {
            node.reload(file("access: { deny: 127.0.0.1 }"));
            assertThatThrownBy(() -> secure("a.test")).isInstanceOf(UncheckedIOException.class);
            node.reload(file(""));

            api.apply(service("guest/app"), ingress("guest/app", "c.test", GUARD, "Prefix / app"));
            Await.until(
                    "the guard of another namespace", () -> get("c.test", "/").equals("403"));
            api.apply(ingress("app", "b.test", PASS + "; allowlist-source-range=127.0.0.0/8", "Prefix / other"));
            Await.until("another host and Service", () -> get("b.test", "/").startsWith("308"));
            api.apply(ingress("renamed", "d.test", PASS + "; allowlist-source-range=127.0.0.0/8", "Prefix / app"));
            api.delete(app(""));
            Await.until(
                    "another Ingress for the Service", () -> get("b.test", "/").equals("404"));
            node.reload(file("")); // Returns after the previous change is complete.
            assertThat(result(open.exchange(request("a.test", "/")))).isEqualTo("200 app");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "admin, b.test, limit-rps=100",
        "app, a.test, ssl-passthrough=true; denylist-source-range=127.0.0.1",
        "app, a.test, backend-protocol=HTTPS"
    })
    @ExpectedLog("kubernetes: ")
    void openConnectionsEndWithTheirPassthrough(String name, String host, String annotations) throws Exception {
        start(tlsPod(), secureIngress("app", "a.test", PASS, "/"));
        try (Socket beforeHello = new Socket()) {
            beforeHello.connect(node.address("secure"));
            try (RawClient open = passedThrough()) {
                api.apply(secureIngress(name, host, annotations, "/"));
                expectReset(open);
            }
            assertThat(TlsClients.secure(beforeHello, "a.test").getSession().getPeerCertificates())
                    .doesNotContain(POD.getCertificate());
        }
    }

    @ParameterizedTest
    @CsvSource({"false, secure", "true, secure", "true, renamed"})
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "an upgrade needs epoll")
    @ExpectedLog("kubernetes: ")
    void aConnectionThatAnUpgradeMovesEndsWithAGuardToo(boolean guardedAtOnce, String listener) throws Exception {
        start(tlsPod(), secureIngress("app", "a.test", PASS, "/"));
        String next = file(guardedAtOnce ? "rate-limit: { rate: 1/s }" : "").replace("secure", listener);
        try (RawClient open = passedThrough();
                var upgrade = new InProcessUpgrade(node.node(), TestNode.config(1, next))) {
            servers.add(0, () -> upgrade.successor().stop(Duration.ZERO));
            upgrade.pause();
            upgrade.release();
            Await.until("the connection has moved", () -> {
                assertThatCode(upgrade::whileDraining).doesNotThrowAnyException();
                return node.node().inForce().listeners().stream()
                        .allMatch(each -> each.listener().open() == 0);
            });
            if (!guardedAtOnce) {
                assertThat(result(open.exchange(request("a.test", "/")))).isEqualTo("200 app");
                api.apply(secureIngress("admin", "b.test", GUARD, "/"));
            }
            expectReset(open);
        }
    }

    private static void expectReset(RawClient client) {
        assertThatThrownBy(() -> client.readExactly(1)).isInstanceOf(SocketException.class);
    }

    @Test
    void sourceRangesSeeTheClientInAProxyHeader() throws Exception {
        api.apply(
                tlsPod(),
                secureIngress("app", "a.test", PASS + "; " + GUARD + "; denylist-source-range=10.1.0.0/16", "/"));
        node = TestNode.start(file("proxy-protocol: { from: 127.0.0.1 }"));
        assertThat(List.of("10.0.0.1", "10.1.0.1", "192.0.2.1"))
                .map(client -> secure("PROXY TCP4 " + client + " 127.0.0.1 1000 443\r\n", "a.test", "a.test"))
                .containsExactly("pod 200 app", "node 403", "node 403");
    }

    @Test
    void anUnreadyPodGetsNoRequestAndATerminatingOneDoes() throws Exception {
        int port = pod("app");
        start(slice("app", port), app("affinity=cookie"));
        String cookie = sessions().keySet().iterator().next();
        for (String conditions : List.of("serving: true, terminating: true, ready: false", "ready: true")) {
            api.apply(slice("app", port, "{ addresses: [ 127.0.0.1 ], conditions: { ready: false, serving: false } }"));
            Await.until("a refusal", () -> get("a.test", "/").equals("503"));
            assertThat(get("a.test", "/", cookie)).isEqualTo("503");
            api.apply(slice("app", port, "{ addresses: [ 127.0.0.1 ], conditions: { " + conditions + " } }"));
            Await.until("the pod", () -> get("a.test", "/").equals("200 app"));
        }
    }

    /** The results, by cookie. */
    private Map<String, String> sessions() throws IOException {
        Map<String, String> sessions = new HashMap<>();
        for (int n = 0; n < 12; n++) {
            WireResponse response = node.exchange(request("a.test", "/x"));
            sessions.put(
                    "Cookie: n=" + n + "; "
                            + response.fields().all("Set-Cookie").get(0).replaceFirst(";.*", ""),
                    result(response));
        }
        return sessions;
    }

    private void expectKept(Map<String, String> sessions, String annotations) {
        String root = "/" + annotations.length();
        api.apply(app("affinity=cookie; app-root=" + root + "; " + annotations));
        Await.until("the change", () -> get("a.test", "/").equals("302 " + root));
        sessions.forEach(
                (cookie, pod) -> assertThat(get("a.test", "/x", cookie)).isEqualTo(pod));
    }

    @Test
    void servicesOfOneHostHaveACookieEachAndTheIngressesOfOneServiceShareIt() throws Exception {
        fourPods();
        String sticky = "affinity=cookie; session-cookie-path=/";
        start(app(sticky), ingress("slow", "a.test", sticky + "; proxy-connect-timeout=9", "Prefix /slow app"));
        assertThat(cookieName("/")).isEqualTo(cookieName("/slow")).isEqualTo("INGRESSCOOKIE");
        Map<String, String> sessions = sessions();

        api.apply(service("api"), slice("api", pod("api")), ingress("api", "a.test", sticky, "Prefix /api api"));
        Await.until("the second Service", () -> get("a.test", "/api").equals("200 api"));
        assertThat(cookieName("/"))
                .startsWith("INGRESSCOOKIE-")
                .isEqualTo(cookieName("/slow"))
                .isNotEqualTo(cookieName("/api"));
        sessions.putAll(sessions());
        expectKept(sessions, "proxy-connect-timeout=3");
    }

    private String cookieName(String path) throws IOException {
        return node.exchange(request("a.test", path)).fields().one("Set-Cookie").replaceFirst("=.*", "");
    }

    @Test
    void noTuningMovesASession() throws Exception {
        fourPods();
        start(app("affinity=cookie; proxy-connect-timeout=3; session-cookie-max-age=60"));
        Map<String, String> sessions = sessions();
        expectKept(sessions, "proxy-connect-timeout=9");
        expectKept(
                sessions,
                "session-cookie-samesite=Strict; session-cookie-path=/x; load-balance=ewma; upstream-hash-by=$uri");
    }

    @Test
    void cookiesKeepTheirPodsInBothDirectionsBetweenReleases() throws Exception {
        String released = """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: shop.app.80.c980fdbf } ]
                pools: [ { name: shop.app.80.c980fdbf, affinity: { cookie: { name: INGRESSCOOKIE } }, endpoints: %s } ]
                """.formatted(fourPods());
        node = TestNode.start(released);
        Map<String, String> sessions = sessions();
        node.reload(file(""));
        expectKept(sessions, "session-cookie-max-age=60");
        Map<String, String> newer = sessions();
        expectKept(sessions, "session-cookie-max-age=60; proxy-connect-timeout=9");
        assertThat(node.exchange(request(
                                "a.test", "/x", sessions.keySet().iterator().next()))
                        .fields()
                        .all("Set-Cookie"))
                .as("a cookie for nodes that never saw the earlier settings")
                .hasSize(1);

        node.reload(released);
        newer.forEach((cookie, pod) -> assertThat(get("a.test", "/x", cookie)).isEqualTo(pod));
    }

    @Test
    void aHashOfTheRequestUriIncludesTheQuery() throws Exception {
        fourPods();
        start(app("upstream-hash-by=$host$request_uri"));
        Supplier<List<String>> pods = () ->
                IntStream.range(0, 20).mapToObj(n -> get("a.test", "/?id=" + n)).toList();
        List<String> first = pods.get();
        assertThat(pods.get()).isEqualTo(first);
        assertThat(Set.copyOf(first)).hasSizeGreaterThan(1);
    }

    @Test
    void aCanaryGetsRequestsOnlyWhileItHasPods() throws Exception {
        start(ingress("main", "a.test", "", "Prefix / other"), app("canary=true; canary-by-header=X-Try"));
        assertThat(get("a.test", "/", "X-Try: always")).isEqualTo("200 other");
        api.apply(slice("app", pod("app")));
        Await.until("the canary", () -> get("a.test", "/", "X-Try: always").equals("200 app"));
        api.apply(slice("app", 1, ""));
        Await.until(
                "the main Service", () -> get("a.test", "/", "X-Try: always").equals("200 other"));
    }

    @Test
    void redirectsAndHealthzAreThoseOfNginx() throws Exception {
        start(
                withSpec(
                        "tls: [ { hosts: [ b.test ], secretName: tls } ]",
                        ingress("site", "a.test", "from-to-www-redirect=true", "Prefix / other")),
                ingress(
                        "docs",
                        "c.test",
                        GUARD,
                        "ImplementationSpecific /docs/ other",
                        "ImplementationSpecific /x/ other",
                        "ImplementationSpecific /x other"),
                ingress("any", "", GUARD, "Prefix / other"));
        assertThat(List.of(get("a.test", "/"), secure("a.test"), get("www.a.test", "/x?y"), secure("www.a.test")))
                .containsExactly(
                        "308 https://a.test/", "node 200 other", "308 http://a.test/x?y", "node 308 https://a.test/");
        assertThat(List.of("/docs?y", "/docs/", "/x"))
                .map(path -> get("c.test", path))
                .containsExactly("301 /docs/?y", "403", "403");
        assertThat(List.of("10.0.0.1:30080", "[fd00::1]:80", "c.test", "d.test"))
                .map(host -> get(host, "/healthz"))
                .containsExactly("200", "200", "404", "403");
    }
}

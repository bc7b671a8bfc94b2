package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.CLASS;
import static io.millrace.proxy.feature.kubernetes.Manifests.caConfigMap;
import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.portRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static io.millrace.proxy.feature.kubernetes.Manifests.tlsPolicy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.udp.UdpBackend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TCP, UDP and TLS to backends on a node that follows a {@link FakeApi}. */
@ExpectedLog("kubernetes: ")
class GatewayBackendsIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final String ROUTE = httpRoute("app", "a.test", "{ backendRefs: [ { name: app, port: 80 } ] }");
    private static final String VALIDATION = "hostname: app.test, caCertificateRefs: [ { kind: ConfigMap, name: ca } ]";
    private static final String POLICY = tlsPolicy("p", "app", VALIDATION);
    private static final String CA = caConfigMap("ca", Certificates.authority().getCertificatePEM());

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final Queue<String> seen = new ConcurrentLinkedQueue<>();
    private FakeApi api;
    private TestNode node;

    @BeforeEach
    void createObjects() throws IOException {
        api = opened(new FakeApi());
        api.apply(CLASS, gateway("edge", "{ name: http, port: 0, protocol: HTTP }"), service("app"));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : open) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T opened(T resource) {
        open.addFirst(resource);
        return resource;
    }

    private String file() {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http } ]
                kubernetes: { server: "%s", ingress: { listeners: web } }
                """.formatted(api.url());
    }

    private NodeKubernetes start() throws Exception {
        node = opened(TestNode.start(file()));
        return node.node().context().part(NodeKubernetes.class);
    }

    /** Waits until the node serves what the manifests change. */
    private void change(String... manifests) {
        Config before = node.node().inForce().config();
        api.apply(manifests);
        Await.until("the change", () -> !node.node().inForce().config().equals(before));
    }

    /** Gives the Service app a pod. {@link #seen} gets the path of each request, after the SNI name or {@code plain}. */
    private void serve(boolean tls) throws Exception {
        var address = new InetSocketAddress(LOOPBACK, 0);
        HttpServer server = tls ? HttpsServer.create(address, 16) : HttpServer.create(address, 16);
        if (server instanceof HttpsServer https) {
            https.setHttpsConfigurator(
                    new HttpsConfigurator(TlsClients.context(Certificates.ecdsa("app.test", "*.pods.test")
                            .toKeyManagerFactory()
                            .getKeyManagers())));
        }
        server.createContext("/", exchange -> {
            String name = exchange instanceof HttpsExchange https
                    ? ((SNIHostName) ((ExtendedSSLSession) https.getSSLSession())
                                    .getRequestedServerNames()
                                    .get(0))
                            .getAsciiName()
                    : "plain";
            seen.add(name + exchange.getRequestURI());
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        server.start();
        open.addFirst(() -> server.stop(0));
        api.apply(slice("app", server.getAddress().getPort()));
    }

    private int status() {
        try {
            return node.exchange("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n").status();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aNewPolicyEndsTheUseOfPooledPlainConnections() throws Exception {
        serve(false);
        api.apply(ROUTE, CA);
        start();
        assertThat(status()).isEqualTo(200);
        change(POLICY);
        assertThat(status()).isBetween(502, 504);
        assertThat(seen).containsExactly("plain/");
    }

    @Test
    @Tag("kubernetes")
    void aRemovedCaIsNotTrustedOnPooledConnectionsOrResumedSessions() throws Exception {
        serve(true);
        api.apply(ROUTE, POLICY, CA);
        start();
        assertThat(status()).isEqualTo(200);
        String next = Certificates.newAuthority("next").getCertificatePEM();
        change(caConfigMap("ca", next));
        assertThat(status()).isBetween(502, 504);
        change(caConfigMap("ca", next + Certificates.authority().getCertificatePEM()));
        assertThat(status()).isEqualTo(200);
        change(caConfigMap("ca", "junk"));
        assertThat(status()).isEqualTo(500);
        assertThat(seen).containsExactly("app.test/", "app.test/");
    }

    @Test
    @Tag("kubernetes")
    void subjectAltNamesReplaceTheHostnameForRequestsAndHealthChecks() throws Exception {
        serve(true);
        String policy = tlsPolicy(
                "p",
                "app",
                VALIDATION.replace("app.test", "sni.test")
                        + ", subjectAltNames: [ { type: Hostname, hostname: '%s' } ]");
        api.apply(ROUTE, CA, policy.formatted("a.pods.test"), service("app", "millrace.io/health-check: /health"));
        start();
        assertThat(status()).isEqualTo(200);
        assertThat(seen).contains("sni.test/", "sni.test/health");
        change(policy.formatted("a.b.pods.test"));
        seen.clear();
        assertThat(status()).isBetween(502, 504);
        assertThat(seen).isEmpty();
        change(policy.formatted("*.test"));
        Await.until("a wildcard in the policy", () -> status() == 200);
        change(tlsPolicy("p", "app", "hostname: app.test, wellKnownCACertificates: System"));
        assertThat(status()).isBetween(502, 504);
    }

    @Test
    @Tag("kubernetes")
    void withoutTheRightToListPoliciesARouteReachesNoBackendAndTheNodeIsNotReady() throws Exception {
        serve(false);
        api.apply(ROUTE);
        api.fail(".*/backendtlspolicies", 403);
        NodeKubernetes part = start();
        assertThat(part.unreadyReason()).contains("backendtlspolicies");
        assertThat(status()).isEqualTo(500);
        assertThatThrownBy(() -> node.reload(file().replace("ingress:", "namespace: other, ingress:")))
                .hasMessageContaining("backendtlspolicies");
        api.fail("", 0);
        Await.until("ready", () -> part.unreadyReason() == null);
        assertThat(status()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("kubernetes")
    void theRightsOfTheLastReleaseServeIngressesAndWithoutTheCrdAlsoRoutes(boolean hasCrd) throws Exception {
        serve(false);
        api.apply(
                Manifests.INGRESS_CLASS,
                hasCrd ? Manifests.ingress("app", "a.test", "/").replace("tls:", "unused:") : ROUTE);
        api.servePoliciesAs(hasCrd ? "v1" : "");
        api.fail(".*/(backendtlspolicies|tcproutes|udproutes|v1/configmaps)", 403);
        NodeKubernetes part = start();
        assertThat(part.unreadyReason()).isNull();
        assertThat(part.report().problem()).isNull();
        assertThat(part.report().warnings().stream()
                        .filter(text -> text.contains("no right to list and watch backendtlspolicies")))
                .hasSize(hasCrd ? 1 : 0);
        assertThat(status()).isEqualTo(200);
    }

    @Test
    @Tag("kubernetes")
    void configMapsAreListedOnlyOnceAPolicyInUseNamesOne() throws Exception {
        serve(true);
        api.apply(ROUTE, CA, tlsPolicy("unused", "other", VALIDATION));
        api.fail("/api/v1/configmaps", 500);
        assertThat(start().unreadyReason()).isNull();
        assertThat(api.hasRefused(ObjectKind.CA_CONFIG_MAP)).isFalse();
        api.fail("", 0);
        change(POLICY);
        assertThat(status()).isEqualTo(200);
        assertThat(seen).containsExactly("app.test/");
    }

    @Test
    @Tag("kubernetes")
    void withoutTheRightToListConfigMapsOnlyTheBackendsOfAPolicyAreClosed() throws Exception {
        serve(false);
        api.apply(ROUTE, CA, POLICY);
        api.fail("/api/v1/configmaps", 403);
        NodeKubernetes part = start();
        assertThat(part.unreadyReason()).isNull();
        assertThat(status()).isEqualTo(500);
        Await.until(
                "the warning",
                () -> part.report().warnings().stream()
                        .anyMatch(text -> text.contains("no right to list and watch configmaps")));
    }

    @Test
    @Tag("kubernetes")
    void aReloadWhileTheApiServerFailsKeepsTheBackendsInUse() throws Exception {
        serve(false);
        api.apply(ROUTE);
        NodeKubernetes part = start();
        api.fail(".*/backendtlspolicies", 503);
        Await.until("the outage", () -> part.report().problem() != null);
        node.reload(file().replace("ingress:", "pool-defaults: { timeouts: { connect: 3s } }, ingress:"));
        assertThat(status()).isEqualTo(200);
    }

    @Test
    @Tag("kubernetes")
    void aPolicyOfAnOlderCrdAppliesFromTheStartAndGetsItsStatus() throws Exception {
        serve(true);
        api.apply(ROUTE, POLICY, CA);
        api.servePoliciesAs("v1alpha3");
        start();
        assertThat(status()).isEqualTo(200);
        Await.until(
                "the status", () -> api.get(POLICY).findValuesAsString("reason").contains("Accepted"));
    }

    @Test
    @Tag("kubernetes")
    void aTcpRouteGetsTlsToItsBackend() throws Exception {
        serve(true);
        int port = FreePorts.next();
        api.apply(
                POLICY,
                CA,
                gateway("l4", "{ name: t, protocol: TCP, port: " + port + " }"),
                portRoute("TCP", "r", "shop/l4", "{ name: app, port: 80 }"));
        start();
        try (RawClient client = RawClient.connect(new InetSocketAddress(LOOPBACK, port))) {
            assertThat(client.exchange("GET /tcp HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(200);
        }
        assertThat(seen).containsExactly("app.test/tcp");
    }

    @Test
    void invalidAndEmptyBackendsKeepTheirShareOfTcpConnections() throws Exception {
        ServerSocket greeter = opened(new ServerSocket(0, 64, LOOPBACK));
        Thread.startVirtualThread(() -> {
            while (!greeter.isClosed()) {
                try (Socket accepted = greeter.accept()) {
                    accepted.getOutputStream().write('a');
                } catch (IOException closed) {
                    return;
                }
            }
        });
        int port = FreePorts.next();
        api.apply(
                slice("app", greeter.getLocalPort()),
                service("empty"),
                gateway("l4", "{ name: t, protocol: TCP, port: " + port + " }"));
        start();
        assertThat(greetings(port, 1)).as("without a route").isZero();
        change(portRoute(
                "TCP",
                "r",
                "shop/l4",
                "{ name: app, port: 80, weight: 2 }, { name: missing, port: 80 }, { name: empty, port: 80 }"));
        assertThat(greetings(port, 40)).isBetween(18, 22);
    }

    private static int greetings(int port, int connections) throws IOException {
        int count = 0;
        for (int i = 0; i < connections; i++) {
            try (Socket client = new Socket(LOOPBACK, port)) {
                client.setSoTimeout(20_000);
                count += client.getInputStream().read() == 'a' ? 1 : 0;
            }
        }
        return count;
    }

    @Test
    void udpFlowsFollowTheWeightsAndKeepTheirBackendWhileItHasAShare() throws Exception {
        UdpBackend a = udpService("a");
        UdpBackend b = udpService("b");
        int port = FreePorts.next();
        String route = portRoute(
                "UDP",
                "r",
                "shop/l4",
                "{ name: a, port: 80, weight: %d }, { name: b, port: 80, weight: %d }, { name: missing, port: 80, weight: %d }");
        api.apply(
                gateway(
                        "l4",
                        "{ name: u, protocol: UDP, port: %d }, { name: t, protocol: TCP, port: %1$d }".formatted(port)),
                route.formatted(1, 1, 2));
        start();
        List<DatagramSocket> clients = new ArrayList<>();
        for (int i = 0; i < 120; i++) {
            clients.add(opened(new DatagramSocket(0, LOOPBACK)));
        }
        // Each bound is at least five standard deviations away.
        sendFromAll(clients, port, a, b);
        int toA = a.received();
        int toB = b.received();
        assertThat(List.of(toA, toB)).allSatisfy(count -> assertThat(count).isBetween(5, 58));
        sendFromAll(clients, port, a, b);
        assertThat(List.of(a.received(), b.received()))
                .as("dropped flows stay dropped")
                .containsExactly(2 * toA, 2 * toB);

        change(route.formatted(1, 1_000_000, 0));
        sendFromAll(clients, port, a, b);
        assertThat(a.received()).isBetween(3 * toA, 3 * toA + 1);
        int before = b.received();
        change(route.formatted(0, 1, 0));
        sendFromAll(clients, port, a, b);
        assertThat(b.received() - before).isEqualTo(clients.size());
    }

    private UdpBackend udpService(String name) throws IOException {
        UdpBackend backend = opened(UdpBackend.start(name));
        api.apply(service(name).replace("port: 80", "port: 80, protocol: UDP"), slice(name, backend.port()));
        return backend;
    }

    /** Waits until each datagram has arrived or was dropped. */
    private void sendFromAll(List<DatagramSocket> clients, int port, UdpBackend a, UdpBackend b) throws IOException {
        LongSupplier handled = () -> a.received()
                + b.received()
                + (long) node.meter("millrace.udp.datagrams.dropped", "reason", "no_endpoint");
        long wanted = handled.getAsLong() + clients.size();
        for (DatagramSocket client : clients) {
            client.send(new DatagramPacket(new byte[1], 1, LOOPBACK, port));
        }
        Await.risesTo(wanted, "datagrams", handled);
    }
}

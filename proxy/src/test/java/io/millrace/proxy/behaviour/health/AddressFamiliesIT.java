package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A host name with A and AAAA records, whose server can be reached at only one of them. */
@ExtendWith(CleanState.class)
final class AddressFamiliesIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    private static final String NAME = "app.example.com";

    @AutoClose
    private final NameServer names = new NameServer(600);

    @AutoClose
    private final RecordingBackend ipv4 = RecordingBackend.startForTwin(closing("ipv4"));

    @AutoClose
    private final RecordingBackend ipv6 = ipv4.twin("::1", closing("ipv6"));

    AddressFamiliesIT() throws IOException {
        names.knows(NAME, "127.0.0.1", "::1");
    }

    @ParameterizedTest
    @CsvSource({"http, ''", "tcp, ''", "http, http", "tcp, tcp"})
    void staysOneEndpointWhileItsServerChangesTheFamily(String protocol, String check) throws Exception {
        ipv4.refuse();
        try (TestNode node = TestNode.start(config(protocol, check, ipv4.port()))) {
            Endpoint endpoint = endpoints(node).getFirst();
            assertThat(get(node)).isEqualTo("ipv6");
            ipv4.comeBack();
            assertThat(get(node)).isEqualTo("ipv4");
            assertThat(endpoints(node)).containsExactly(endpoint);
            assertThat(endpoint).hasToString("app/a/" + ipv4.address());
            assertThat(endpoint.connectFailures().sum()).isZero();
        }
    }

    @Tag("lab")
    @ParameterizedTest
    @CsvSource({"http, ''", "tcp, http"})
    void connectsBesideASilentAddress(String protocol, String check) throws Exception {
        try (FullBacklog silent = new FullBacklog()) {
            int port = Integer.parseInt(silent.address().replace("127.0.0.1:", ""));
            try (RecordingBackend beside = RecordingBackend.startAt("::1", port, closing("ipv6"));
                    TestNode node = TestNode.start(config(protocol, check, beside.port()))) {
                if (!check.isEmpty()) {
                    new Watched(node).awaitHealth(Health.UP);
                }
                assertThat(get(node)).isEqualTo("ipv6");
                assertThat(endpoints(node).getFirst().connectFailures().sum()).isZero();
            }
        }
    }

    @Test
    void fallsBackToIpv4WithIpv6First() throws Exception {
        ipv6.refuse();
        String config = config("http", "", ipv4.port()).replace("dns: {", "dns: { families: ipv6-first,");
        try (TestNode node = TestNode.start(config)) {
            assertThat(get(node)).isEqualTo("ipv4");
            ipv6.comeBack();
            assertThat(get(node)).isEqualTo("ipv6");
        }
    }

    /** The IPv6 address may be that of the second server, which an operator may have drained. */
    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "ENDPOINT_EJECTED", "POOL_EMPTY", "PANIC_"})
    void neverGuessesWhichOfSeveralAddressesAreOneServer() throws Exception {
        names.knows(NAME, "127.0.0.1", "127.0.0.2", "::1");
        ipv4.refuse();
        try (Watched watched = Watched.start(config("http", "tcp", ipv4.port()))) {
            watched.awaitHealth(Health.DOWN, Health.DOWN);
            assertThat(ipv6.connections()).isEmpty();
        }
    }

    @Test
    void sendsDatagramsToTheOtherFamily() throws Exception {
        try (UdpBackend backend = UdpBackend.start("ipv6", "::1", 0);
                TestNode node = TestNode.start(config("udp", "", backend.port()));
                UdpClient client = UdpClient.of(node.address("front"))) {
            assertThat(client.ask("a")).isEqualTo("ipv6:a");
        }
    }

    private static BackendScript closing(String body) {
        return BackendScript.once("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 4\r\n\r\n" + body);
    }

    private String config(String protocol, String check, int port) {
        List<String> lines = check.isEmpty()
                ? List.of()
                : List.of("health-check: { type: " + check + ", interval: 100ms, timeout: 2s }");
        return "dns: { servers: [ \"" + names.address() + "\" ] }\n"
                + Setup.listener("front", protocol, List.of())
                + Setup.pool(lines, Setup.zone("a", "primary", NAME + ":" + port));
    }

    private static List<Endpoint> endpoints(TestNode node) {
        return node.node().inForce().pools().get(0).endpoints();
    }

    private static String get(TestNode node) throws IOException {
        try (RawClient client = RawClient.connect(node.address("front"))) {
            return client.exchange(GET).text();
        }
    }
}

package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A host name with a TTL of 600 s moves to another address. With default DNS settings, that is noticed within 10 s. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_", "POOL_EMPTY", "PANIC_"})
class MovedNameIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    private static final String NAME = "app.example.com";

    @AutoClose
    private NameServer names;

    @AutoClose
    private RecordingBackend before;

    @AutoClose
    private RecordingBackend after;

    @BeforeEach
    void start() throws IOException {
        names = new NameServer(600);
        names.knows(NAME, "127.0.0.1");
        before = RecordingBackend.startForTwin(BackendScript.ok("before"));
        after = before.twin("127.0.0.2", BackendScript.ok("after"));
    }

    @Test
    void resolvesAgainOnAReloadOfTheSameFile() throws Exception {
        String config = dns() + Setup.http(endpoint());
        try (TestNode node = TestNode.start(config)) {
            names.knows(NAME, "127.0.0.2");
            assertThat(node.exchange(GET).text()).isEqualTo("before");
            node.reload(config);
            awaitMove(node);
            assertThat(node.exchange(GET).text()).isEqualTo("after");
        }
    }

    @Test
    void resolvesAgainWhenConnectsAreRefused() throws Exception {
        try (TestNode node = TestNode.start(dns() + Setup.http(endpoint()));
                RawClient client = node.connect()) {
            names.knows(NAME, "127.0.0.2");
            before.refuse();
            client.send(GET);
            awaitMove(node);
            assertThat(node.exchange(GET).text()).isEqualTo("after");
        }
    }

    @Test
    @Tag("lab")
    void resolvesAgainWhenChecksFailWithoutTraffic() throws Exception {
        String check = "health-check: { type: http, interval: 200ms }";
        try (TestNode node = TestNode.start(dns() + Setup.tcp(List.of(), List.of(check), endpoint()))) {
            new Watched(node).awaitHealth(Health.UP);
            names.knows(NAME, "127.0.0.2");
            before.refuse();
            awaitMove(node);
            new Watched(node).awaitHealth(Health.UP);
            try (RawClient client = RawClient.connect(node.address("db"))) {
                assertThat(client.exchange(GET).text()).isEqualTo("after");
            }
        }
    }

    @Test
    @Tag("lab")
    void resolvesAgainWhenAUdpEndpointIsUnreachable() throws Exception {
        try (UdpBackend moved = UdpBackend.start("after", "127.0.0.2", 0);
                TestNode node = TestNode.start(udp(moved));
                UdpClient client = UdpClient.of(node.address("dns"))) {
            names.knows(NAME, "127.0.0.2");
            assertThat(client.askAgainAndAgain("a")).isEqualTo("after:a");
        }
    }

    @Test
    @Tag("lab")
    void resolvesAgainWhenAUdpEndpointIsSilent() throws Exception {
        try (UdpBackend silent = UdpBackend.start("before", "127.0.0.1", FreePorts.next());
                UdpBackend moved = UdpBackend.start("after", "127.0.0.2", silent.port());
                TestNode node = TestNode.start(udp(moved));
                UdpClient client = UdpClient.of(node.address("dns"))) {
            silent.answers(0);
            names.knows(NAME, "127.0.0.2");
            assertThat(client.askAgainAndAgain("a")).isEqualTo("after:a");
        }
    }

    @Test
    void makesAnEndpointOfEachOfAHundredAddresses() throws Exception {
        names.knows(
                NAME,
                IntStream.rangeClosed(1, 100).mapToObj(i -> "127.0.1." + i).toArray(String[]::new));
        try (TestNode node = TestNode.start(dns() + Setup.http(endpoint()))) {
            assertThat(endpoints(node)).hasSize(100);
        }
    }

    private String dns() {
        return "dns: { servers: [ \"" + names.address() + "\" ] }\n";
    }

    private String endpoint() {
        return NAME + ":" + after.port();
    }

    private String udp(UdpBackend backend) {
        return dns()
                + Setup.listener("dns", "udp", List.of())
                + Setup.pool(List.of(), Setup.zone("a", "primary", NAME + ":" + backend.port()));
    }

    private static List<Endpoint> endpoints(TestNode node) {
        return node.node().inForce().pools().get(0).endpoints();
    }

    private static void awaitMove(TestNode node) {
        Await.until(
                "the name has moved", () -> endpoints(node).get(0).toString().contains("127.0.0.2"));
    }
}

package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node with the default {@code dns.families} in a network that has no route to its servers' IPv4 addresses. */
@NullMarked
@Tag("lab")
@Timeout(90)
@ExtendWith(OwnNetwork.class)
final class NoIpv4RouteIT {
    private static final String NAME = "app.example.com";

    @Test
    void aSingleServerKeepsItsEndpoint(@TempDir Path state) throws Exception {
        servesAlsoAfterARestartWithoutDns(state, "192.0.2.1:80", "192.0.2.1", "::1");
    }

    @Test
    void severalServersAreEndpointsAtTheirIpv6Addresses(@TempDir Path state) throws Exception {
        servesAlsoAfterARestartWithoutDns(state, "[0:0:0:0:0:0:0:1]:80", "192.0.2.1", "192.0.2.2", "::1");
    }

    @Test
    void anAddressPoolChecksItsHostNameOverIpv6() throws Exception {
        try (NameServer names = new NameServer();
                RecordingBackend backend = RecordingBackend.startV6(BackendScript.ok("ipv6"))) {
            names.knows(NAME, "192.0.2.1", "::1");
            String config = """
                    dns: { servers: [ '%s' ], search: [] }
                    gtm:
                      bind: 127.0.0.1:0
                      domains: [ { name: gtm.example, name-servers: [ ns1.example.com ] } ]
                      address-pools: [ { name: east, addresses: [ %s ], health-check: { type: http, port: %d } } ]
                      services: [ { name: www.gtm.example, policies: [ { default: east } ] } ]
                    """.formatted(names.address(), NAME, backend.port());
            try (TestNode _ = TestNode.start(config)) {
                Await.until("the check arrives", () -> backend.receivedBytes() > 0);
            }
        }
    }

    private static void servesAlsoAfterARestartWithoutDns(Path state, String endpoint, String... addresses)
            throws Exception {
        try (NameServer names = new NameServer();
                RecordingBackend backend = RecordingBackend.startAt("::1", 80, BackendScript.ok("ipv6"))) {
            names.knows(NAME, addresses);
            String config = """
                    dns: { servers: [ '%s' ], search: [] }
                    listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: app } ]
                    pools: [ { name: app, health-check: { type: http, %s }, endpoints: [ '%s:%d' ] } ]
                    """.formatted(names.address(), Watched.AT_ONCE, NAME, backend.port());
            try (TestNode node = TestNode.startWithState(state, config)) {
                new Watched(node)
                        .requestsUntil(
                                "it serves", _ -> endpoints(node).getFirst().ok() > 0);
                assertThat(endpoints(node)).singleElement().hasToString("app/default/" + endpoint);
            }
            names.fails();
            try (TestNode node = TestNode.startWithState(state, config)) {
                assertThat(node.exchange(Watched.GET).text()).isEqualTo("ipv6");
            }
        }
    }

    private static List<Endpoint> endpoints(TestNode node) {
        return node.node().inForce().pools().get(0).endpoints();
    }
}

package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.CLIENTS;
import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static io.millrace.bench.cluster.VirtualAddressSite.ROUTER;
import static io.millrace.bench.cluster.VirtualAddressSite.SHORT_SILENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Three active nodes with real BIRD and the generated files behind a BIRD router, under load from sticky clients. */
@Timeout(600)
final class EcmpIT {
    private static final String ADDRESS = "192.0.2.10";
    private static final String HA = "{ addresses: [ " + ADDRESS + "/24 ], bgp: { local-as: 65001,"
            + " neighbors: [ { address: 10.77.0." + ROUTER + ", as: 65000 } ], bfd: 100ms } }";
    private static final String ROUTER_FILE = """
            protocol device {}
            protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
            protocol kernel { merge paths on; ipv4 { export all; }; }
            template bgp node {
                local as 65000; bfd on; connect delay time 1; error wait time 1, 2;
                ipv4 { import all; export none; };
            }
            """;

    @AutoClose
    private VirtualAddressSite site;

    @Test
    @Tag("ha")
    void theRouterFollowsReadinessAndEveryClientKeepsItsBackend() throws IOException {
        start(0);

        site.node(2).freeze();
        awaitWithdrawal("ECMP node frozen", 2, LONG_SILENCE);
        site.node(2).thaw();
        awaitAllActive("ECMP node 2 is back", SHORT_SILENCE);

        // Without BFD, the router would wait at least 6 s for the BGP hold time.
        site.lan().part(1);
        awaitWithdrawal("ECMP node cut off", 1, SHORT_SILENCE);
        site.awaitAlone(1);
        site.lan().mend();
        awaitAllActive("ECMP node 1 is back", SHORT_SILENCE);

        NODES.forEach(this::restart);
    }

    @Test
    @Tag("recovery")
    void aNodeThatIsDetachedAndReturnsMovesNoPoolOrSession() throws IOException {
        start(12);
        for (int seconds : List.of(20, 2, 3, 5)) {
            site.awaitReturn(1, site.detachFor(1, Duration.ofSeconds(seconds), () -> awaitWithdrawn(1)));
            awaitAllActive("ECMP node detached for " + seconds + " s", SHORT_SILENCE);
            site.databases().awaitNoHold();
        }
        site.awaitAllServed("ECMP end", System.nanoTime(), SHORT_SILENCE);
    }

    private void start(int databases) throws IOException {
        assumeThat(Lan.obstacleOrNull()).as("why there are no namespaces").isNull();
        site = new VirtualAddressSite(ADDRESS, databases, host -> HA);
        startRouter();
        for (int host : NODES) {
            site.shell(host, "ip address add " + ADDRESS + "/32 dev lo");
            startBird(host, site.generate("bird", host));
            site.start(
                    host, "watch", LabSite.millrace("ha", "watch", site.config(host), "--bird-socket", socket(host)));
        }
        awaitBfd();
        assertThat(nextHops()).as("routes while no node runs").isEmpty();
        NODES.forEach(site::startNode);
        awaitAllActive("ECMP start", LONG_SILENCE);
    }

    private void startRouter() throws IOException {
        site.shell(ROUTER, """
                cd /proc/sys/net/ipv4
                echo 1 > ip_forward
                echo 1 > fib_multipath_hash_policy
                echo 0 > conf/all/send_redirects
                echo 0 > conf/eth0/send_redirects
                """);
        site.shell(CLIENTS, "ip route add " + ADDRESS + " via " + site.address(ROUTER));
        String sessions = NODES.stream()
                .map(host -> "protocol bgp from node { neighbor " + site.address(host) + " as 65001; }\n")
                .collect(Collectors.joining());
        startBird(ROUTER, Files.writeString(site.file("router.conf"), ROUTER_FILE + sessions));
    }

    /** At the priority that Keepalived gives itself, so that a busy machine does not delay BFD packets. */
    private void startBird(int host, Path file) {
        site.start(host, "bird", List.of("nice", "-n", "-20", "bird", "-d", "-c", file.toString(), "-s", socket(host)));
    }

    private String socket(int host) {
        return site.file("bird-" + host + ".ctl").toString();
    }

    private void awaitBfd() {
        String script = "birdc -s '" + socket(ROUTER) + "' show bfd sessions 2>&1 || true";
        site.await(
                "BFD is up",
                () -> site.shell(ROUTER, script)
                                .lines()
                                .filter(line -> line.contains(" Up "))
                                .count()
                        == NODES.size());
    }

    private void awaitAllActive(String step, Duration silence) {
        NODES.forEach(site::awaitReady);
        site.await("the router uses all nodes", () -> nextHops().equals(NODES));
        awaitBfd();
        site.awaitAllServed(step, System.nanoTime(), silence);
    }

    private void awaitWithdrawal(String step, int failed, Duration silence) {
        awaitWithdrawn(failed);
        site.awaitAllServed(step, System.nanoTime(), silence);
    }

    private void awaitWithdrawn(int host) {
        site.await("node " + host + " is withdrawn", () -> !nextHops().contains(host));
    }

    private void restart(int host) {
        site.terminate(host);
        site.awaitExit(host);
        assertThat(nextHops()).isNotEmpty().doesNotContain(host);
        List<Integer> others = NODES.stream().filter(node -> node != host).toList();
        site.await(
                "the router uses exactly the nodes " + others, () -> nextHops().equals(others));
        site.startNode(host);
        awaitAllActive("ECMP restart of node " + host, SHORT_SILENCE);
    }

    private List<Integer> nextHops() {
        String route = site.output(ROUTER, List.of("ip", "route", "show", ADDRESS));
        return NODES.stream()
                .filter(host -> route.contains("via " + site.address(host) + " "))
                .toList();
    }
}

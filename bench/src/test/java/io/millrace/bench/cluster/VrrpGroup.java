package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.VirtualAddressSite.LONG_SILENCE;
import static io.millrace.bench.cluster.VirtualAddressSite.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.IntConsumer;

/** Real Keepalived with the generated files on the nodes of a {@link VirtualAddressSite}. */
final class VrrpGroup {
    static final String ADDRESS = "10.77.0.100";

    private final VirtualAddressSite site;

    VrrpGroup(VirtualAddressSite site) {
        this.site = site;
    }

    /** A node's {@code ha} section with further keys. Node 1 has the highest priority, and node 2 the next. */
    static String ha(int host, String keys) {
        return "{ addresses: [ %s/24 ], vrrp: { interface: eth0, router-id: 7, priority: %d }, %s }"
                .formatted(ADDRESS, 160 - 10 * host, keys);
    }

    /** Starts Keepalived, the nodes and the load. Node 1 is the first holder. */
    void start(IntConsumer startNode) throws IOException {
        startKeepalived(site, 1);
        site.awaitLog(1, "keepalived", "VRRP_Script(millrace_ready) failed");
        assertThat(holders()).as("holders while no node runs").isEmpty();
        NODES.forEach(startNode::accept);
        NODES.forEach(site::awaitReady);
        awaitOneHolder();
        startKeepalived(site, 2);
        startKeepalived(site, 3);
        site.awaitLog(2, "keepalived", "Entering BACKUP STATE");
        site.awaitLog(3, "keepalived", "Entering BACKUP STATE");
        site.awaitAllServed("VRRP start", System.nanoTime(), LONG_SILENCE);
    }

    static void startKeepalived(LabSite site, int host) throws IOException {
        // Left by a power cut.
        Files.deleteIfExists(site.file("keepalived-" + host + ".pid"));
        Files.deleteIfExists(site.file("vrrp-" + host + ".pid"));
        site.start(
                host,
                "keepalived",
                List.of(
                        "keepalived",
                        "--dont-fork",
                        "--log-console",
                        "--no-syslog",
                        "--vrrp",
                        "--use-file=" + site.generate("keepalived", host),
                        "--pid=" + site.file("keepalived-" + host + ".pid"),
                        "--vrrp_pid=" + site.file("vrrp-" + host + ".pid")));
    }

    /**
     * How often the address has changed hands so far. That includes the end of a partition in which a node other than
     * {@code detached} gave way.
     */
    long moves(int detached) {
        return NODES.stream()
                .flatMap(host -> site.log(host, "keepalived")
                        .lines()
                        .filter(line -> line.contains("Entering MASTER STATE")
                                || (host != detached && line.contains("with higher priority"))))
                .count();
    }

    /** Returns when another node was first seen with the address. */
    long awaitMoveFrom(int host) {
        site.await("the address leaves node " + host, () -> holders().stream().anyMatch(holder -> holder != host));
        return System.nanoTime();
    }

    int awaitOneHolder() {
        site.await("one node holds the address", () -> holders().size() == 1);
        return holders().get(0);
    }

    List<Integer> holders() {
        return NODES.stream()
                .filter(host -> site.output(host, List.of("ip", "address", "show", "eth0"))
                        .contains(ADDRESS + "/24"))
                .toList();
    }
}

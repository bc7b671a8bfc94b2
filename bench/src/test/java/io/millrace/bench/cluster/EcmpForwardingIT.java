package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static io.millrace.bench.cluster.ForwardingSite.NODES;
import static io.millrace.bench.cluster.ForwardingSite.ROUTER;

import io.millrace.bench.cluster.ForwardingSite.Front;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/** {@code direct} behind real BIRD with the generated files. */
final class EcmpForwardingIT extends ForwardingLosses {
    private EcmpGroup ecmp;

    /** The router hashes only addresses, so one node carries all connections, and gets them back as soon as it is ready. */
    @BeforeEach
    void startRouter() throws IOException {
        ecmp = new EcmpGroup(site, ROUTER, NODES);
        ecmp.startRouter(CLIENTS);
        site.shell(ROUTER, "sysctl -w net.ipv4.fib_multipath_hash_policy=0");
    }

    @Override
    List<Front> fronts() {
        return List.of(new Front(EcmpGroup.ADDRESS, "direct"));
    }

    @Override
    String ha(int host) {
        return EcmpGroup.ha(ROUTER);
    }

    @Override
    void boot(int host) throws IOException {
        ecmp.join(host);
    }

    @Override
    boolean carries(int host) {
        String script = "ip route get %s from %s iif eth0 || true".formatted(EcmpGroup.ADDRESS, site.address(CLIENTS));
        return site.shell(ROUTER, script).contains("via " + site.address(host) + " ");
    }

    @Override
    void awaitSettled() {
        site.await("the router uses both nodes", () -> ecmp.nextHops().equals(NODES));
        ecmp.awaitBfd();
    }
}

package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.NODES;

import io.millrace.bench.cluster.ForwardingSite.Front;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/** {@code nat} and {@code direct} behind real Keepalived with the generated files. */
final class VrrpForwardingIT extends ForwardingLosses {
    /** Two addresses, because a backend that has the address of {@code direct} cannot reply to it. */
    static final List<Front> FRONTS = List.of(new Front("10.77.0.100", "nat"), new Front("10.77.0.101", "direct"));

    static final String HA =
            "{ addresses: [ 10.77.0.100/24, 10.77.0.101/24 ], vrrp: { interface: eth0, router-id: 7, priority: %d } }";

    @Override
    List<Front> fronts() {
        return FRONTS;
    }

    @Override
    String ha(int host) {
        return HA.formatted(160 - 10 * host);
    }

    @Override
    void boot(int host) throws IOException {
        site.shell(host, "sysctl -w net.ipv4.ip_forward=1");
        VrrpGroup.startKeepalived(site, host);
    }

    @Override
    boolean carries(int host) {
        return site.holders(FRONTS.get(0).address()).contains(host);
    }

    @Override
    void awaitSettled() {
        site.await(
                "one node is master and one is backup",
                () -> NODES.stream().map(this::state).sorted().toList().equals(List.of("BACKUP", "MASTER")));
    }

    private String state(int host) {
        return Pattern.compile("Entering (\\w+) STATE")
                .matcher(site.log(host, "keepalived"))
                .results()
                .map(line -> line.group(1))
                .reduce("", (earlier, later) -> later);
    }
}

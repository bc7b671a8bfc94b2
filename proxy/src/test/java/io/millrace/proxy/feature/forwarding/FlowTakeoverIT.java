package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.DIRECT4;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.UDP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.expect;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Flows move between the kernels of two nodes. */
@Tag("lab")
@Timeout(180)
@ExtendWith(OwnNetwork.class)
class FlowTakeoverIT {
    /** New clients go to b, so the hash alone saves no flow. */
    static String preferringB(String config) {
        return config.replace("name: b, role: backup", "name: b")
                .replaceAll("(\"[^ ]*21]?:7000\")", "{ address: $1, state: drain }");
    }

    @Test
    @Tag("forwarding")
    void aNodeThatFoundAllEndpointsDownGetsItsUdpFlowsBack(@TempDir Path directory) throws Exception {
        String config = config(UDP, "udp: { idle-timeout: 10m },", "");
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.backends.get(1).healthy(false);
            lab.start(0, config);
            lab.start(1, config);
            List<Client> clients = lab.connect(UDP, 2, 'a');
            lab.await(1, state -> state.flows().copies() == 2);

            lab.hosts.get(0).link(false);
            lab.await(0, state -> state.flows().open() == 0);
            lab.hosts.get(0).link(true);

            lab.await(0, state -> state.flows().open() == 2);
            expect(clients, 'a');
        }
    }

    @Test
    void flowsSurviveAPoolChangeAJoinAndAMoveInBothDirections(@TempDir Path directory) throws Exception {
        List<Service> all = Stream.concat(TCP.stream(), UDP.stream()).toList();
        String config = config(all, "", "");
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, config);
            lab.awaitNewClients(TCP, 'a');
            List<Client> tcp = lab.connect(TCP, 5, 'a');
            List<Client> udp = lab.connect(UDP, 5, 'a');
            lab.reload(0, preferringB(config));
            lab.awaitNewClients(TCP, 'b');
            lab.start(1, preferringB(config));
            for (int host : new int[] {1, 0, 1}) {
                lab.routeTo(host);
                // The backend speaks first, and moves the TCP window far from what the other node has seen.
                lab.download(tcp, 20);
                expect(tcp, 'a');
                expect(udp, 'a');
                lab.await(1 - host, state -> state.flows().copies() == 5 && state.failure() == null);
            }

            // They close while the other process is stopped, and must not return with it.
            lab.stop(0);
            tcp.forEach(Client::close);
            Predicate<ServiceState> empty =
                    state -> !state.service().tcp() || state.flows().open() == 0;
            lab.await(1, empty);
            lab.start(0, preferringB(config));
            lab.await(0, empty);
            for (Machine host : lab.hosts) {
                assertThat(host.run("cat /proc/net/nf_conntrack").lines())
                        .isNotEmpty()
                        .noneMatch(line -> line.contains("ESTABLISHED") && line.contains("dport=7000"));
                assertThat(host.run("nft list map ip $1 flows", DIRECT4.table()))
                        .doesNotContain("elements");
            }
        }
    }
}

package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.UDP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.expect;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.PeerBans;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Bans in a real kernel, in both modes and both address families. */
@Tag("forwarding")
@Timeout(240)
@ExtendWith(OwnNetwork.class)
class BannedFlowsIT {
    private static final List<Service> ALL =
            Stream.concat(TCP.stream(), UDP.stream()).toList();
    private static final List<String> CLIENTS = List.of("10.9.0.1", "fd00:9::/64");

    private static void awaitLookups(ForwardingLab lab, int count) {
        Supplier<String> rules = () -> lab.hosts.get(0).run("nft list ruleset | grep 'goto banned' || true");
        Poll.until(
                () -> count + " rules that look up bans, instead of " + rules.get(),
                () -> rules.get().lines().count() == count);
    }

    @Test
    void aBanStopsEstablishedAndNewFlowsUntilItEnds() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config(ALL, "", ""));
            lab.awaitNewClients(TCP, 'a');
            List<Client> tcp = lab.connect(TCP, 1, 'a');
            List<Client> udp = lab.connect(UDP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);

            PeerBans.ban(lab.node(0), List.of("10.9.0.2", "fd00:a::/64"), Duration.ofDays(365));
            awaitLookups(lab, ALL.size());
            expect(tcp, 'a');

            PeerBans.ban(lab.node(0), CLIENTS, Duration.ofHours(1));
            lab.await(0, state -> state.flows().open() == 0);
            expect(tcp, '!');
            lab.connect(TCP, 1, '!');
            for (Client client : udp) {
                client.udp().setSoTimeout(300);
                assertThat(client.ask()).as("%s", client).isEqualTo('?');
                client.udp().setSoTimeout(5_000);
            }

            PeerBans.ban(lab.node(0), CLIENTS, Duration.ZERO);
            lab.awaitNewClients(TCP, 'a');
            expect(udp, 'a');
        }
    }

    @Test
    void theKernelKeepsBansWithoutTheNodeAndTheNextProcessReplacesThem() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config(TCP, "", ""));
            PeerBans.ban(lab.node(0), CLIENTS, Duration.ofHours(1));
            awaitLookups(lab, TCP.size());
            lab.stop(0);
            lab.connect(TCP, 1, '!');

            lab.start(0, config(TCP, "", ""));
            awaitLookups(lab, 0);
            PeerBans.ban(lab.node(0), List.of("10.9.0.2", "fd00:a::/64"), Duration.ofHours(1));
            awaitLookups(lab, TCP.size());
            lab.connect(TCP, 1, 'a');

            PeerBans.ban(lab.node(0), List.of("0.0.0.0/0", "::/0"), Duration.ofHours(1));
            awaitLookups(lab, 2 * TCP.size());
            lab.hosts.get(0).run("nft flush ruleset");
            awaitLookups(lab, 2 * TCP.size());
            lab.connect(TCP, 1, '!');
        }
    }
}

package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.FlowTakeoverIT.preferringB;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.UDP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.expect;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.source;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.withoutA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Entries that earlier traffic has left in a real kernel must not decide where new traffic goes. */
@Tag("forwarding")
@Timeout(120)
@ExtendWith(OwnNetwork.class)
class StaleFlowsIT {
    private static final String PLAIN = config(TCP, "", "");

    @Test
    void udpFlowsLeaveTheLastEndpointWhenItFailsOrIsRemoved() throws Exception {
        String config = config(UDP, "udp: { idle-timeout: 10m },", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.backends.get(1).healthy(false);
            lab.start(0, config);
            List<Client> clients = lab.connect(UDP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);

            lab.backends.get(0).healthy(false);
            expectSilence(lab, clients);

            lab.backends.get(0).healthy(true);
            for (Client client : clients) {
                Poll.until(() -> "the return of a", () -> client.ask() == 'a');
            }
            lab.await(0, state -> state.flows().open() == 1);
            lab.reload(0, withoutA(config));
            lab.await(0, state -> state.flows().open() == 0);
        }
    }

    @Test
    void udpFlowsSurviveARestartWhileTheEndpointsAreUnknown() throws Exception {
        String config = config(UDP, "", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config);
            List<Client> clients = lab.connect(UDP, 1, 'a');
            lab.stop(0);

            lab.start(
                    0,
                    "dns: { servers: [ 10.9.0.1 ], search: [], timeout: 10ms }\n"
                            + config.replaceAll("zones: .*]", "zones: [ { name: a, endpoints: [ a.test:7000 ] } ]"));

            lab.await(0, state -> state.flows().open() == 1);
            expect(clients, 'a');
        }
    }

    private static void expectSilence(ForwardingLab lab, List<Client> clients) throws IOException {
        lab.await(0, state -> state.flows().open() == 0);
        for (Client client : clients) {
            client.udp().setSoTimeout(300);
        }
        expect(clients, '?');
    }

    @Test
    void theKernelTakesOverUdpSendersThatAreOlderThanTheRules() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.hosts.get(0).run("""
                    nft 'table inet wall {
                        chain arrive { type filter hook input priority 0; ct state established accept; }; }'
                    """);
            List<Client> early = lab.connect(UDP, 1, '!');
            lab.start(0, config(UDP, "", ""));
            lab.stop(0);

            expect(early, 'a');
        }
    }

    @Test
    void aFlowThatTheFirewallTranslatesToTheListenersPortKeepsItsEntry() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                DatagramSocket outside = new DatagramSocket(7100);
                DatagramSocket inside = lab.hosts.get(0).call(DatagramSocket::new)) {
            lab.hosts.get(0).run("""
                    nft 'table ip wall {
                        chain leave { type nat hook postrouting priority 100; udp dport 7100 snat to 10.8.0.1:7000; }; }'
                    """);
            inside.setSoTimeout(5_000);
            inside.send(datagram(new InetSocketAddress("10.9.0.1", 7100)));
            lab.start(0, config(UDP.subList(0, 1), "", ""));

            outside.send(datagram(UDP.get(0).address()));

            DatagramPacket reply = new DatagramPacket(new byte[1], 1);
            inside.receive(reply);
            assertThat(reply.getPort()).isEqualTo(7100);
        }
    }

    @Test
    void aLateReplyOfTheRelayArrivesAndDoesNotKeepItsClientRelayed() throws Exception {
        List<Service> nat = UDP.subList(0, 2);
        String config = config(nat, "", "").replace(":7000\" ]", ":7100\" ]");
        try (ForwardingLab lab = new ForwardingLab(null);
                DatagramSocket backend = lab.backends.get(0).machine.call(() -> new DatagramSocket(7100))) {
            backend.setSoTimeout(10_000);
            lab.backends.get(1).healthy(false);
            lab.start(0, config.replace("forwarding: nat", "forwarding: relay"));
            List<Client> clients = nat.stream().map(lab::client).toList();
            List<SocketAddress> relays = new ArrayList<>();
            for (Client client : clients) {
                relays.add(send(client, backend));
            }
            lab.reload(0, config);
            lab.await(0, ServiceState::forwarding);

            for (SocketAddress relay : relays) {
                backend.send(datagram(relay));
            }
            for (Client client : clients) {
                client.udp().receive(new DatagramPacket(new byte[1], 1));
                assertThat(send(client, backend).getAddress())
                        .isEqualTo(client.service().address().getAddress());
            }
        }
    }

    @Test
    void udpClientsThatTheFirewallRedirectsToTheListenerGetReplies() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.hosts.get(0).run("""
                    nft 'table ip wall {
                        chain arrive { type nat hook prerouting priority -100; udp dport 53 dnat to :7000; }; }'
                    """);
            lab.start(0, config(UDP.subList(0, 1), "", ""));

            lab.connect(
                    List.of(new Service(
                            Mode.NAT, false, new InetSocketAddress(UDP.get(0).ip(), 53))),
                    1,
                    'a');
        }
    }

    /** Returns the source that the backend sees. */
    private static InetSocketAddress send(Client client, DatagramSocket backend) throws IOException {
        DatagramPacket packet = datagram(client.service().address());
        client.udp().send(packet);
        backend.receive(packet);
        return (InetSocketAddress) packet.getSocketAddress();
    }

    private static DatagramPacket datagram(SocketAddress to) {
        return new DatagramPacket(new byte[1], 1, to);
    }

    @Test
    void aPortThatTheBackendHasResetLeavesADrainingOrRemovedEndpoint() throws Exception {
        reconnectAfterReset(21_000, PLAIN, preferringB(PLAIN), 'b');
        reconnectAfterReset(22_000, PLAIN, withoutA(PLAIN), 'b');
    }

    @Test
    void aPortLeavesADrainingEndpointIfTheNodeHasMissedTheReset() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                Background threads = new Background()) {
            lab.addSources();
            lab.hosts.get(0).run("""
                    nft 'table inet fault {
                        chain lose { type filter hook prerouting priority -400; tcp flags rst drop; }; }'
                    """);
            lab.start(0, PLAIN);
            List<Client> old = fromPorts(lab, 24_000);
            expect(old, 'a');
            lab.reload(0, preferringB(PLAIN));
            lab.awaitNewClients(TCP, 'b');
            reset(lab.backends.get(0).connections);
            reset(old.stream().map(Client::tcp).toList());

            List<Future<Character>> responses = fromPorts(lab, 24_000).stream()
                    .map(client -> threads.start(client::ask))
                    .toList();
            assertThat(responses).extracting(response -> response.get()).containsOnly('b');
        }
    }

    private static void reset(Iterable<Socket> sockets) throws IOException {
        for (Socket socket : sockets) {
            socket.setSoLinger(true, 0);
            socket.close();
        }
    }

    @Test
    void aPortThatTheBackendHasResetKeepsItsStickySession() throws Exception {
        String sticky = config(TCP, "", "affinity: { table: { on: source } },");
        reconnectAfterReset(23_000, sticky, preferringB(sticky), 'a');
    }

    private static void reconnectAfterReset(int port, String first, String next, char backend) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                Background threads = new Background()) {
            lab.addSources();
            lab.start(0, first);
            List<Client> old = fromPorts(lab, port);
            expect(old, 'a');
            lab.reload(0, next);
            lab.awaitNewClients(TCP, 'b');
            reset(lab.backends.get(0).connections);
            for (Client client : old) {
                assertThatIOException().isThrownBy(client.tcp().getInputStream()::read);
                client.close();
            }

            List<Future<Character>> responses = fromPorts(lab, port).stream()
                    .map(client -> threads.start(client::ask))
                    .toList();
            assertThat(responses).extracting(response -> response.get()).containsOnly(backend);
            lab.await(0, state -> state.flows().open() == 1);
        }
    }

    @Test
    void straySynsDoNotMoveAnOpenConnection() throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                Machine twin = new Machine(31)) {
            lab.addSources();
            // It has the clients' addresses too. One SYN of each passes whenever the set is flushed.
            twin.run("""
                    sysctl -qw net.ipv6.ip_nonlocal_bind=1 net.ipv4.conf.all.arp_announce=2
                    ip route add local 10.7.0.0/16 dev lo
                    ip route add 10.8.0.0/24 via 10.9.0.11; ip route add fd00:8::/64 via fd00:9::11
                    nft 'table inet gate {
                        set sent { type inet_service; flags dynamic; elements = { 20000, 20001, 20002, 20003 }; }
                        chain out { type filter hook output priority 0
                            tcp sport @sent drop; tcp sport 20000-20003 add @sent { tcp sport }; }
                    }'
                    """);
            lab.start(0, PLAIN);
            List<Client> open = fromPorts(lab, 20_000);
            expect(open, 'a');

            for (String next : List.of(preferringB(PLAIN), withoutA(PLAIN))) {
                lab.reload(0, next);
                lab.awaitNewClients(TCP, 'b');
                List<Client> first = twin.call(() -> connectAs(open));
                passSyns(lab, twin);
                expect(open, 'a');
                // The same SYNs after the connections were used, again while they are idle, and then other ones.
                passSyns(lab, twin);
                passSyns(lab, twin);
                first.forEach(Client::close);
                List<Client> second = twin.call(() -> connectAs(open));
                passSyns(lab, twin);
                second.forEach(Client::close);
                expect(open, 'a');
            }
        }
    }

    private static void passSyns(ForwardingLab lab, Machine twin) {
        twin.run("nft flush set inet gate sent");
        Poll.until(
                () -> "a SYN from each port",
                () -> twin.run("nft list set inet gate sent ").matches("(?s)(.*2000){4}.*"));
        // Once these are counted, the node has also acted on the SYNs.
        List<Client> later = twin.call(() -> lab.connect(TCP, 2, 'b'));
        lab.await(0, state -> state.flows().open() == 3);
        later.forEach(Client::close);
        lab.await(0, state -> state.flows().open() == 1);
    }

    private static List<Client> connectAs(List<Client> clients) throws IOException {
        List<Client> twins = new ArrayList<>();
        for (Client client : clients) {
            SocketChannel channel = SocketChannel.open();
            channel.bind(client.tcp().getLocalSocketAddress()).configureBlocking(false);
            channel.connect(client.service().address());
            twins.add(new Client(client.service(), channel));
        }
        return twins;
    }

    private static List<Client> fromPorts(ForwardingLab lab, int first) {
        return TCP.stream()
                .map(service -> lab.client(service, source(service, 1, first + TCP.indexOf(service))))
                .toList();
    }
}

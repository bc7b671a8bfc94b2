package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.FlowTakeoverIT.preferringB;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT4;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.TCP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.UDP;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.expect;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What clients get from a real kernel, in both modes and both address families. */
@Tag("forwarding")
@Timeout(240)
@ExtendWith(OwnNetwork.class)
class ForwardingIT {
    private static final String PLAIN = config(TCP, "", "");
    private static final String QUICK_FAILBACK = "failover: { hold-down: 1s, ramp-step: 100%, slow-start: 0s },";
    private static final String DENY = "access: { allow: [ 192.0.2.0/24 ] },";
    private static final String STICKY = "affinity: { table: { on: source } },";

    @Test
    void failsOverAndBackAndClosesOnDown(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(
                    0,
                    config(
                            Stream.concat(TCP.stream(), UDP.stream()).toList(),
                            "",
                            QUICK_FAILBACK + "close-on-down: true,"));
            lab.awaitNewClients(TCP, 'a');
            List<Client> onA = lab.connect(TCP, 2, 'a');
            List<Client> udp = lab.connect(UDP, 2, 'a');
            assertThat(lab.backends.get(0).connections)
                    .extracting(socket -> NetUtil.toAddressString(socket.getInetAddress()))
                    .containsOnly("10.8.0.1", "fd00:8::1", "10.9.0.1", "fd00:9::1");
            lab.await(0, state -> state.flows().open() == 2);

            lab.backends.get(0).healthy(false);
            lab.awaitNewClients(TCP, 'b');
            lab.await(0, state -> state.flows().open() == 0);
            expect(udp, 'b');
            List<Client> onB = lab.connect(TCP, 2, 'b');

            lab.backends.get(0).healthy(true);
            lab.awaitNewClients(TCP, 'a');
            expect(onA, '!');
            expect(onB, 'b');
        }
    }

    @Test
    void aDisconnectAndMaintenanceEndTheirFlows(@TempDir Path unused) throws Exception {
        String config = config(TCP, "", QUICK_FAILBACK + "close-on: maintenance,");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config);
            lab.awaitNewClients(TCP, 'a');
            List<Client> clients = lab.connect(TCP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);

            assertThat(lab.part(0).end(null, "other", null).join()).isZero();
            assertThat(lab.part(0)
                            .end(null, null, new InetSocketAddress("10.9.0.22", 7000))
                            .join())
                    .isZero();
            assertThat(lab.part(0)
                            .end(InetAddress::isLoopbackAddress, null, null)
                            .join())
                    .isZero();
            expect(clients, 'a');
            assertThat(lab.part(0)
                            .end(client -> NetUtil.toAddressString(client).matches("10.9.0.1|fd00:9::1"), null, null)
                            .join())
                    .isEqualTo(clients.size());
            expect(clients, '!');

            clients = lab.connect(TCP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);
            lab.reload(0, config.replaceAll("(\"[^ ]*21]?:7000\")", "{ address: $1, state: maintenance }"));
            lab.await(0, state -> state.flows().open() == 0);
            expect(clients, '!');
        }
    }

    @Test
    void pendingConnectsAndUdpFlowsLeaveASilentEndpoint(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                Background threads = new Background()) {
            lab.start(0, config(Stream.concat(TCP.stream(), UDP.stream()).toList(), "", ""));
            lab.awaitNewClients(TCP, 'a');
            List<Client> udp = lab.connect(UDP, 1, 'a');
            List<Client> lost = lab.connect(TCP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);
            lab.backends.get(0).machine.link(false);
            for (Future<Character> response : TCP.stream()
                    .map(lab::client)
                    .map(client -> threads.start(client::ask))
                    .toList()) {
                assertThat(response.get()).isEqualTo('b');
            }
            lab.await(0, state -> state.service().tcp() || state.flows().open() == 0);
            expect(udp, 'b');

            // A client that gave up without a reset uses the same port again.
            Shell.HOST.run(
                    "nft 'table inet mute { chain out { type filter hook output priority 0; tcp flags rst drop; }; }'");
            for (Client old : lost) {
                var local = old.tcp().getLocalSocketAddress();
                old.tcp().setSoLinger(true, 0);
                old.close();
                Client again = lab.client(old.service());
                again.tcp().setReuseAddress(true);
                again.tcp().bind(local);
                expect(List.of(again), 'b');
            }
        } finally {
            Shell.HOST.run("nft 'add table inet mute; delete table inet mute'");
        }
    }

    @Test
    void accessAppliesToNewClientsWhenTheReloadReturns(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(
                    0,
                    config(
                            TCP,
                            "access: { allow: [ 10.9.0.0/30, 'fd00:9::/126' ], deny: [ 10.0.0.0/8, '::/0' ] },",
                            ""));
            lab.awaitNewClients(TCP, 'a');
            List<Client> open = lab.connect(TCP, 1, 'a');
            for (String access : List.of(
                    "allow: [ 0.0.0.0/0, '::/0' ], deny: [ 10.9.0.1, 'fd00:9::1' ]", "allow: [ 192.0.2.0/24 ]")) {
                lab.reload(0, config(TCP, "access: { " + access + " },", ""));
                lab.connect(TCP, 1, '!');
                expect(open, 'a');
            }
            lab.reload(0, preferringB(PLAIN).replaceAll("(\"[^ ]*22]?:7000\")", "{ address: $1, state: drain }"));
            lab.connect(TCP, 1, '!');
            lab.reload(0, config(TCP, "", QUICK_FAILBACK));
            lab.awaitNewClients(TCP, 'a');
        }
    }

    @Test
    void aDenyFileReachesTheKernel(@TempDir Path directory) throws Exception {
        // In this user namespace, net.core.wmem_default limits the size of a transaction.
        Path list = Files.write(
                directory.resolve("blocked.txt"),
                IntStream.range(0, 1_000)
                        .mapToObj(i -> "100.64.%d.%d".formatted(i >> 7, 2 * (i & 127)))
                        .toList());
        List<Service> one = List.of(NAT4);
        String config = config(one, "access: { deny-file: " + list + " },", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config);
            lab.awaitNewClients(one, 'a');

            Files.writeString(list, "10.9.0.1\n10.9.0.1\n100.64.0.0/16\nfd00:9::1\n", StandardOpenOption.APPEND);
            lab.reload(0, config);
            lab.connect(one, 1, '!');
        }
    }

    @Test
    void aReloadThatPutsOtherEndpointsInTheSamePositionsMovesNewClients(@TempDir Path unused) throws Exception {
        // Without slow start, the weights are the same before and after each reload.
        String zones = config(TCP, "", QUICK_FAILBACK);
        String addresses = "zones: .*(\"\\S+\").*(\"\\S+\") ] } ]";
        String drainingB = zones.replaceAll(addresses, "endpoints: [ $1, { address: $2, state: drain } ]");
        String drainingA = zones.replaceAll(addresses, "endpoints: [ $2, { address: $1, state: drain } ]");
        String unchecked = zones.replaceAll("health-check: .*", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, drainingB);
            lab.awaitNewClients(TCP, 'a');
            lab.reload(0, drainingA);
            lab.awaitNewClients(TCP, 'b');

            lab.reload(0, unchecked.replaceAll(addresses, "endpoints: [ $1 ]"));
            lab.connect(TCP, 5, 'a');
            lab.reload(0, unchecked.replaceAll(addresses, "endpoints: [ $2 ]"));
            lab.connect(TCP, 5, 'b');
        }
    }

    @Test
    void aDeniedClientCannotConnectThroughTheEntryOfAnEarlierConnection(@TempDir Path unused) throws Exception {
        String denied = config(TCP, DENY, "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, PLAIN);
            lab.awaitNewClients(TCP, 'a');
            List<Client> first = connectFromOwnPorts(lab);
            List<Client> second = connectFromOwnPorts(lab);
            List<Socket> accepted = List.copyOf(lab.backends.get(0).connections);
            List<Client> open = lab.connect(TCP, 1, 'a');
            lab.reload(0, denied);
            for (Socket socket : accepted) {
                socket.setSoLinger(true, 0);
                socket.close();
            }
            for (List<Client> reset : List.of(first, second)) {
                for (Client old : reset) {
                    Client again = lab.client(old.service());
                    var local = old.tcp().getLocalSocketAddress();
                    expect(List.of(old), '!');
                    old.close();
                    again.tcp().bind(local);
                    // The relay closes without a reset.
                    assertThat(again.ask()).as("%s", again).isIn('!', Character.MAX_VALUE);
                }
                lab.reload(0, denied.replaceAll("forwarding: \\w+", "forwarding: relay"));
            }
            expect(open, 'a');
        }
    }

    /** Without a bind, connections to different services can share a port, which then cannot be bound again. */
    private static List<Client> connectFromOwnPorts(ForwardingLab lab) {
        List<Client> clients = TCP.stream()
                .map(service -> lab.client(service, new InetSocketAddress(0)))
                .toList();
        expect(clients, 'a');
        return clients;
    }

    @Test
    void aReloadOfAccessAndEndpointsNeverMixesOldAndNew(@TempDir Path unused) throws Exception {
        List<Service> services = List.of(NAT4, ForwardingLab.DIRECT6);
        String openA = config(services, "", "").replaceAll(", \\{ name: b, .*?\" ] }", "");
        String closedB = config(services, DENY, "").replaceAll("\\{ name: a, .*role: backup,", "{ name: b,");
        try (ForwardingLab lab = new ForwardingLab(null);
                Background threads = new Background()) {
            lab.start(0, openA);
            lab.awaitNewClients(services, 'a');
            Future<?> reload = threads.start(() -> {
                lab.reload(0, closedB);
                return true;
            });
            while (!reload.isDone()) {
                for (Service service : services) {
                    Client client = lab.client(service);
                    assertThat(client.ask()).as("%s", client).isIn('a', '!');
                    client.close();
                }
            }
            reload.get();

            // The first check of a is slow, so the buckets still lead to b.
            lab.backends.get(0).machine.link(false);
            lab.reload(0, openA.replace("interval: 200ms, timeout: 1s", "interval: 5s, timeout: 5s"));
            lab.connect(services, 1, '!');
            lab.backends.get(0).machine.link(true);
            lab.awaitNewClients(services, 'a');
        }
    }

    @Test
    void idleConnectionsEndOnBothNodesAndBusyOnesStay(@TempDir Path directory) throws Exception {
        String config = config(TCP, "", "timeouts: { stream-idle: 4s },");
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, config);
            lab.start(1, preferringB(config));
            List<Client> busy = lab.connect(TCP, 1, 'a');
            List<Client> idle = lab.connect(TCP, 2, 'a');
            for (int open : new int[] {3, 1}) {
                Poll.until(() -> open + " flows on both nodes", () -> {
                    expect(busy, 'a');
                    return Stream.of(0, 1)
                            .flatMap(host -> lab.part(host).states().stream())
                            .allMatch(state -> state.flows().open() == open);
                });
            }
            expect(idle, '!');
            lab.routeTo(1);
            expect(busy, 'a');
        }
    }

    @Test
    void sessionsReachThePeerAndTheOtherListenersOfThePool(@TempDir Path directory) throws Exception {
        Service second = new Service(Mode.NAT, true, new InetSocketAddress(NAT4.ip(), 7001));
        List<Service> all = Stream.concat(TCP.stream(), Stream.of(second)).toList();
        String config = config(TCP, "", STICKY)
                .replace(
                        "pools:",
                        "  - { name: second, bind: 10.8.0.1:7001, protocol: tcp, forwarding: nat, pool: nat-tcp4 }\npools:");
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, config);
            lab.start(1, preferringB(config));
            lab.connect(TCP, 1, 'a').forEach(Client::close);
            lab.await(1, state -> state.sessions() == 1);
            lab.routeTo(1);
            lab.connect(all, 3, 'a');

            lab.reload(1, preferringB(config).replace("affinity: {", "affinity: { on-down: fail,"));
            lab.backends.get(0).healthy(false);
            lab.awaitNewClients(all, '!');
            lab.reload(1, preferringB(config));
            lab.connect(all, 3, 'b');
        }
    }

    @Test
    void aHalfClosedDownloadSurvivesAMove(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(directory)) {
            lab.start(0, PLAIN);
            lab.start(1, preferringB(PLAIN));
            List<Client> clients = new ArrayList<>();
            for (Service service : TCP) {
                Client client = lab.connect(List.of(service), 1, 'a').get(0);
                client.tcp().getOutputStream().write('h');
                client.tcp().shutdownOutput();
                clients.add(client);
            }
            Poll.until(() -> "the copies", () -> {
                lab.download(clients, 1);
                return lab.part(1).states().stream()
                        .noneMatch(state -> state.flows().used().isEmpty());
            });
            lab.routeTo(1);
            lab.download(clients, 20);
        }
    }

    @Test
    void connectionsSurviveTurningForwardingOnAndOff(@TempDir Path unused) throws Exception {
        String relay = PLAIN.replaceAll("forwarding: \\w+", "forwarding: relay");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, relay);
            lab.awaitNewClients(TCP, 'a');
            List<Client> relayed = lab.connect(TCP, 2, 'a');
            List<Client> closing = lab.connect(TCP, 1, 'a');
            lab.reload(0, PLAIN);
            for (Client client : closing) {
                client.tcp().shutdownOutput();
                assertThat(client.tcp().getInputStream().read()).isEqualTo(-1);
            }
            List<Client> forwarded = lab.connect(TCP, 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);
            lab.download(Stream.concat(relayed.stream(), forwarded.stream()).toList(), 1);
            expect(relayed, 'a');

            lab.reload(0, relay);
            List<Client> relayedAgain = lab.connect(TCP, 2, 'a');
            lab.await(0, ServiceState::retired);
            expect(forwarded, 'a');
            lab.reload(0, PLAIN);
            Stream.of(relayed, forwarded, relayedAgain).forEach(clients -> expect(clients, 'a'));

            lab.reload(0, relay);
            forwarded.forEach(Client::close);
            Poll.until(() -> "no service", () -> lab.part(0).states().isEmpty());
            assertThat(lab.hosts.get(0).run("nft list tables")).isEmpty();
            expect(relayed, 'a');
        }
    }

    @Test
    void aDamagedTableIsRestoredWithItsFlows(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Machine host = lab.hosts.get(0);
            lab.start(0, PLAIN);
            lab.awaitNewClients(TCP, 'a');
            List<Client> open = lab.connect(TCP, 3, 'a');
            lab.await(0, state -> state.flows().open() == 3);
            host.run("{ echo flush ruleset; nft -t list ruleset; } >$1/saved.nft", directory);
            lab.reload(0, preferringB(PLAIN));
            List<String> damages = List.of(
                    "nft flush ruleset", "nft list tables | sed 's/^/flush /' | nft -f -", "nft -f $1/saved.nft");
            for (String damage : damages) {
                host.run(damage, directory);
                lab.await(0, state -> state.restores() == damages.indexOf(damage) + 1 && state.forwarding());
                expect(open, 'a');
                lab.awaitNewClients(TCP, 'b');
            }
        }
    }

    @Test
    void aRestartKeepsFlowsToAnEndpointThatHasLeftThePool(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, PLAIN);
            lab.awaitNewClients(TCP, 'a');
            List<Client> before = lab.connect(TCP, 2, 'a');
            lab.stop(0);
            List<Client> meanwhile = lab.connect(TCP, 1, 'a');
            lab.start(0, PLAIN.replaceAll("\\{ name: a, .*role: backup,", "{ name: b,"));
            lab.awaitNewClients(TCP, 'b');
            lab.await(0, state -> state.flows().open() == 3);
            expect(before, 'a');
            expect(meanwhile, 'a');
        }
    }

    @Test
    void theEndpointLearnsASmallerPathMtu(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null);
                Machine far = new Machine(31);
                Machine router = new Machine(32)) {
            far.run("""
                    ip address add 10.7.0.1 dev lo; ip address add fd00:7::1 dev lo nodad
                    ip route add 10.8.0.0/24 via 10.9.0.11 src 10.7.0.1; ip route add fd00:8::/64 via fd00:9::11 src fd00:7::1
                    """);
            router.run("""
                    sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
                    ip route add 10.7.0.1 via 10.9.0.31 mtu lock 1300; ip route add fd00:7::1 via fd00:9::31 mtu lock 1300
                    ip route add 10.8.0.0/24 via 10.9.0.11; ip route add fd00:8::/64 via fd00:9::11
                    """);
            Stream.of(lab.hosts.get(0), lab.backends.get(0).machine)
                    .forEach(machine ->
                            machine.run("ip route add 10.7.0.1 via 10.9.0.32; ip route add fd00:7::1 via fd00:9::32"));
            lab.start(0, PLAIN);
            lab.awaitNewClients(TCP, 'a');
            lab.download(far.call(() -> lab.connect(TCP, 1, 'a')), 3);
            assertThat(lab.backends.get(0).machine.run("ip route get 10.7.0.1; ip route get fd00:7::1 from fd00:8::2"))
                    .containsSubsequence("mtu 1300", "mtu 1300");
        }
    }

    @Test
    void connectionsSurviveRestartsThatTurnForwardingOff(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, PLAIN);
            lab.awaitNewClients(TCP, 'a');
            List<Client> forwarded = lab.connect(TCP, 1, 'a');
            for (int restart = 0; restart < 2; restart++) {
                lab.stop(0);
                lab.start(0, preferringB(PLAIN).replaceAll("forwarding: \\w+", "forwarding: relay"));
                lab.await(0, state -> state.retired() && state.flows().open() == 1);
                lab.connect(TCP, 1, 'b');
                expect(forwarded, 'a');
            }
            forwarded.forEach(Client::close);
            Poll.until(
                    () -> "no nat table",
                    () -> !lab.hosts.get(0).run("nft list tables").contains("nat"));
        }
    }

    @Test
    void quietHalfClosedConnectionsSurviveARestartThatTurnsForwardingOff(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, PLAIN);
            Client marker = lab.connect(List.of(NAT4), 1, 'a').get(0);
            List<Client> halfClosed = lab.connect(TCP.subList(1, TCP.size()), 1, 'a');
            lab.await(0, state -> state.flows().open() == 1);
            for (Client client : halfClosed) {
                client.tcp().getOutputStream().write('h');
                assertThat(client.tcp().getInputStream().read()).isEqualTo('a');
                client.tcp().shutdownOutput();
            }
            lab.await(
                    0,
                    state -> state.service().mode() == Mode.NAT || state.flows().open() == 0);
            lab.stop(0);
            lab.start(0, PLAIN.replaceAll("forwarding: \\w+", "forwarding: relay"));

            // When this table has gone, the node has had the time to remove any other that it takes for unused.
            lab.await(
                    0,
                    state -> state.service().mode() == Mode.DIRECT
                            || state.flows().open() == 1);
            marker.close();
            lab.await(0, state -> !state.service().equals(NAT4));
            lab.download(halfClosed, 20);
        }
    }

    @Test
    void aRestartNeverMixesOldAndNewAccessAndEndpoints(@TempDir Path unused) throws Exception {
        String closedA = config(TCP, DENY, "").replaceAll(", \\{ name: b, .*?\" ] }", "");
        String openB = PLAIN.replaceAll("\\{ name: a, .*role: backup,", "{ name: b,");
        try (ForwardingLab lab = new ForwardingLab(null);
                Background threads = new Background()) {
            lab.start(0, closedA);
            for (String next : List.of(openB, closedA)) {
                lab.stop(0);
                Future<?> restart = threads.start(() -> lab.start(0, next));
                List<Future<Boolean>> clients = TCP.stream()
                        .map(service -> threads.start(() -> {
                            while (!restart.isDone()) {
                                Client client = lab.client(service);
                                assertThat(client.ask()).as("%s", client).isIn('b', '!');
                                client.close();
                            }
                            return true;
                        }))
                        .toList();
                restart.get();
                for (Future<Boolean> client : clients) {
                    client.get();
                }
                lab.awaitNewClients(TCP, next.equals(openB) ? 'b' : '!');
            }
        }
    }

    @Test
    void aSecondReloadOpensNoFormerEndpointToNewlyAllowedClients(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            String closedA = config(TCP, DENY, "").replaceAll(", \\{ name: b, .*?\" ] }", "");
            String closedB = config(TCP, DENY, "")
                    .replaceAll("\\{ name: a, .*role: backup,", "{ name: b,")
                    .replace("timeout: 1s", "timeout: 10s");
            lab.start(0, closedA);
            lab.backends.get(1).machine.link(false);
            lab.reload(0, closedB);
            lab.reload(0, closedB.replace(DENY, ""));
            lab.connect(TCP, 1, '!');
            lab.backends.get(1).machine.link(true);
            lab.awaitNewClients(TCP, 'b');
        }
    }

    @Test
    void aReloadJustAfterAnEndpointSwitchKeepsTheListOfThoseEndpoints(@TempDir Path unused) throws Exception {
        List<Service> one = List.of(NAT4);
        String onlyA = config(one, "ACCESS", "")
                .replaceAll(", \\{ name: b, .*?\" ] }", "")
                .replace("timeout: 1s", "timeout: 20s");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, onlyA.replace("ACCESS", "access: { deny: [ 192.0.2.0/24 ] },"));
            lab.awaitNewClients(one, 'a');
            // This stops the polls that would notice the switch.
            lab.part(0).pause(null);
            lab.backends.get(0).machine.link(false);
            lab.backends.get(1).machine.link(false);
            lab.reload(0, onlyA.replace("ACCESS", DENY).replace("0.21", "0.22"));
            String before = keepers(lab);
            lab.backends.get(1).machine.link(true);
            Poll.until(() -> "the switch to b", () -> !keepers(lab).equals(before));

            lab.reload(0, onlyA.replace("ACCESS", ""));
            lab.connect(one, 1, '!');
            lab.part(0).resume();
            lab.backends.get(0).machine.link(true);
            lab.awaitNewClients(one, 'a');
        }
    }

    private static String keepers(ForwardingLab lab) {
        return lab.hosts.get(0).run("nft list sets").replaceFirst("(?s).*set keepers([^}]*).*", "$1");
    }

    @Test
    void aRestartOpensNoFormerEndpointToNewlyAllowedClients(@TempDir Path unused) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            lab.start(0, config(TCP, "access: { allow: [ 192.0.2.0/24 ] },", ""));
            lab.stop(0);
            lab.backends.get(1).machine.link(false);
            lab.startUnready(
                    0,
                    PLAIN.replaceAll("\\{ name: a, .*role: backup,", "{ name: b,")
                            .replace("timeout: 1s", "timeout: 10s"));
            lab.connect(TCP, 1, '!');
            lab.backends.get(1).machine.link(true);
            lab.awaitNewClients(TCP, 'b');
        }
    }
}

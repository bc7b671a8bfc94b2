package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.expect;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.source;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The source ports that {@code nat} gives to clients, in real kernels and both address families. */
@Tag("forwarding")
@Timeout(600)
@ExtendWith(OwnNetwork.class)
class NatPortsIT {
    private static final List<Service> TCP = ForwardingLab.TCP.subList(0, 2);
    private static final List<Service> UDP = ForwardingLab.UDP.subList(0, 2);
    private static final List<Service> ALL =
            Stream.concat(TCP.stream(), UDP.stream()).toList();
    private static final int CLIENTS = 40;

    /** Drops an ACK that comes before the SYN-ACK. Without it, the client's reset would clear the backend's socket. */
    private static final String CLIENT_FIREWALL = """
            nft -f - <<END
            flush ruleset
            table inet clients {
                chain arrive {
                    type filter hook input priority 0
                    tcp sport 7000 tcp flags syn ct mark set 1
                    tcp sport 7000 tcp flags == ack ct mark 0 counter drop
                }
            }
            END
            """;

    @Test
    void manyClientsWithOneLowSourcePortAreServedAndSurviveATakeover(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = start(
                directory,
                config(ALL, "", "").replace("protocol: udp,", "protocol: udp, udp: { idle-timeout: 5m },"))) {
            List<Client> clients = ALL.stream()
                    .flatMap(service ->
                            IntStream.range(0, 600).mapToObj(i -> lab.client(service, source(service, i, 514))))
                    .toList();
            expect(clients, 'a');
            lab.await(1, state -> state.flows().copies() == 600);
            lab.routeTo(1);
            expect(clients, 'a');
            assertThat(translations(lab, 1)).hasSize(clients.size()).isEqualTo(translations(lab, 0));
        }
    }

    @Test
    void aLateDatagramDoesNotReachTheNextClientWithTheSameSourcePort() throws Exception {
        String config = config(UDP, "udp: { idle-timeout: 3s },", "").replace(":7000\" ]", ":7100\" ]");
        try (ForwardingLab lab = start(null, config);
                DatagramSocket backend = lab.backends.get(0).machine.call(() -> new DatagramSocket(7100))) {
            backend.setSoTimeout(10_000);
            List<SocketAddress> earlier = send(clients(lab, UDP, 1, 5060), backend);
            lab.await(0, state -> state.flows().open() > 0);
            lab.await(0, state -> state.flows().open() == 0);
            lab.reload(0, config.replace("3s", "1m"));
            List<Client> next = clients(lab, UDP, 2, 5060);
            List<SocketAddress> current = send(next, backend);
            for (SocketAddress address : earlier) {
                backend.send(new DatagramPacket(new byte[] {'x'}, 1, address));
            }
            for (SocketAddress address : current) {
                backend.send(new DatagramPacket(new byte[] {'y'}, 1, address));
            }
            // Each client draws an earlier port with a chance of 40 in 64,512. Five do so once in 400 million runs.
            assertThat(next.stream().map(Client::ask).filter(reply -> reply != 'y'))
                    .hasSizeLessThan(5);
        }
    }

    @Test
    void bothNodesHoldAPortWhileTheBackendIsInTimeWait(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = start(directory, config(TCP, "", ""))) {
            List<Client> copied = clients(lab, TCP, 1, 20_000);
            expect(copied, 'a');
            lab.await(1, state -> state.flows().copies() == CLIENTS);
            closeFromBackend(lab, copied);
            for (Client brief : clients(lab, TCP, 1, 21_000)) {
                expect(List.of(brief), 'a');
                closeFromBackend(lab, List.of(brief));
            }
            lab.await(1, state -> state.flows().open() == 0);
            Pace.pause(Duration.ofSeconds(15));

            expect(clients(lab, TCP, 2, 20_000), 'a');
            expect(clients(lab, TCP, 2, 21_000), 'a');
            assertThat(Shell.HOST.run("nft list ruleset")).contains("counter packets 0 ");
            lab.await(1, state -> state.flows().copies() == 2 * CLIENTS);
            lab.routeTo(1);
            expect(clients(lab, TCP, 3, 20_000), 'a');
            assertThat(lab.backends.get(0).connections)
                    .noneMatch(socket -> socket.getPort() >= 20_000 && socket.getPort() < 20_000 + CLIENTS);

            // A held port does not tie its own client to the endpoint.
            lab.reload(1, FlowTakeoverIT.preferringB(config(TCP, "", "")));
            lab.awaitNewClients(TCP, 'b');
            expect(clients(lab, TCP, 1, 20_000), 'b');
        }
    }

    @Test
    void aClientLeavesAPortThatOnlyTheBackendKnowsToBeInUse() throws Exception {
        String config = config(TCP, "", "");
        try (ForwardingLab lab = start(null, config);
                Background threads = new Background()) {
            lab.start(1, config);
            List<Client> closed = clients(lab, TCP, 1, 22_000);
            expect(closed, 'a');
            closeFromBackend(lab, closed);
            expect(clients(lab, TCP, 1, 23_000), 'a');
            lab.routeTo(1);
            lab.awaitNewClients(TCP, 'a');
            for (Future<Character> response : Stream.of(22_000, 23_000)
                    .flatMap(port -> clients(lab, TCP, 2, port).stream())
                    .map(client -> threads.start(client::ask))
                    .toList()) {
                assertThat(response.get()).isEqualTo('a');
            }
            assertThat(Shell.HOST.run("nft list ruleset")).doesNotContain("counter packets 0 ");
            lab.await(1, state -> state.flows().open() == 2 * CLIENTS);
        }
    }

    @Test
    void aClientGetsThePortThatItsResetHasClearedAndIsCountedOnce() throws Exception {
        String config = config(TCP, "", "");
        try (ForwardingLab lab = start(null, config)) {
            Shell.HOST.run("nft delete table inet clients");
            lab.start(1, config);
            String ports = "ss -Htn state connected 'sport = 7000' | awk '/10.8.0|fd00:8:/ { print $NF }'";
            List<Client> closed = withRandomPorts(lab, 516);
            expect(closed, 'a');
            closeFromBackend(lab, closed);
            List<String> waiting =
                    lab.backends.get(0).machine.run(ports).lines().toList();
            assertThat(waiting).hasSameSizeAs(closed);
            lab.routeTo(1);

            // About 30 of these draw a port that is in TIME_WAIT.
            expect(withRandomPorts(lab, 515), 'a');
            assertThat(lab.backends.get(0).machine.run(ports).lines()).containsAll(waiting);
            lab.await(
                    1,
                    state -> state.endpoints().stream()
                            .anyMatch(endpoint -> endpoint.connections() == 1_000 && endpoint.started() == 1_000));
        }
    }

    private static List<Client> withRandomPorts(ForwardingLab lab, int lowPort) {
        return TCP.stream()
                .flatMap(service ->
                        IntStream.range(0, 1_000).mapToObj(i -> lab.client(service, source(service, i, lowPort))))
                .toList();
    }

    @Test
    void aClientLeavesAPortWhoseSocketIgnoresItsReset() throws Exception {
        String config = config(TCP, "", "");
        try (ForwardingLab lab = start(null, config);
                Background threads = new Background()) {
            Shell.HOST.run("nft delete table inet clients");
            lab.backends.get(0).machine.run("sysctl -qw net.ipv4.tcp_rfc1337=1");
            lab.start(1, config);
            List<Client> closed = clients(lab, TCP, 1, 26_000);
            expect(closed, 'a');
            closeFromBackend(lab, closed);
            lab.routeTo(1);
            for (Future<Character> response : clients(lab, TCP, 2, 26_000).stream()
                    .map(client -> threads.start(client::ask))
                    .toList()) {
                assertThat(response.get()).isEqualTo('a');
            }
        }
    }

    @Test
    void portsAreHeldOnlyWhileTheConntrackTableHasRoom() throws Exception {
        try (ForwardingLab lab = start(null, config(TCP, "", ""));
                DatagramSocket filler = lab.hosts.get(0).call(DatagramSocket::new)) {
            AtomicInteger port = new AtomicInteger(27_000);
            fillQuarterOfConntrack(lab, filler, 600);
            for (Service service : TCP) {
                Poll.until(() -> "a short hold", () -> secondsHeld(lab, service, port.incrementAndGet()) <= 10);
            }
            fillQuarterOfConntrack(lab, filler, 1);
            // Reading the table removes its expired entries.
            Poll.until(
                    () -> "the expiry",
                    () -> Integer.parseInt(lab.hosts.get(0).run("wc -l </proc/net/nf_conntrack")) < 1_000);
            for (Service service : TCP) {
                Poll.until(() -> "a long hold", () -> secondsHeld(lab, service, port.incrementAndGet()) > 10);
            }
        }
    }

    private static void fillQuarterOfConntrack(ForwardingLab lab, DatagramSocket socket, int seconds)
            throws IOException {
        lab.hosts.get(0).run("sysctl -qw net.netfilter.nf_conntrack_udp_timeout=$1", seconds);
        long entries = HostProblems.maxTrackedFlows() / 4;
        for (int i = 0; i < entries; i++) {
            socket.send(
                    new DatagramPacket(new byte[1], 1, new InetSocketAddress("127.0.1." + i / 30_000, 1 + i % 30_000)));
        }
    }

    @Test
    void onlyABusyEndpointFreesItsPortsEarly() throws Exception {
        String config = config(TCP, "", "");
        try (ForwardingLab lab = start(null, config)) {
            AtomicInteger address = new AtomicInteger();
            // Without a response, the many connects take little time and make no sockets on the backend.
            lab.backends.get(0).machine.run("""
                    nft 'table inet t { chain in { type filter hook input priority 0
                        tcp dport 7000 tcp sport >= 30000 drop; }; }'
                    """);
            for (Service service : TCP) {
                assertThat(secondsHeld(lab, service, 25_000 + address.incrementAndGet()))
                        .isGreaterThan(10);
                Poll.until(
                        () -> "a short hold",
                        () -> assertDoesNotThrow(() -> {
                            int client = address.incrementAndGet();
                            for (int i = 0; i < 5_000; i++) {
                                try (SocketChannel channel = SocketChannel.open()) {
                                    channel.bind(source(service, client, 30_000 + client % 7 * 5_000 + i))
                                            .configureBlocking(false);
                                    channel.connect(service.address());
                                }
                            }
                            return secondsHeld(lab, service, 25_000 + client) <= 10;
                        }));
            }
            lab.reload(0, FlowTakeoverIT.preferringB(config));
            lab.awaitNewClients(TCP, 'b');
            assertThat(secondsHeld(lab, TCP.get(1), 25_999)).isGreaterThan(10);
        }
    }

    /** Opens and closes a connection, and returns the timeout of its entry. */
    private static int secondsHeld(ForwardingLab lab, Service service, int port) {
        Client client = lab.client(service, source(service, 0, port));
        assertThat(client.ask()).isIn('a', 'b');
        client.close();
        String script = "awk '/TIME_WAIT [^ ]* [^ ]* sport=" + port + " / { print $5; exit }' /proc/net/nf_conntrack";
        Poll.until(() -> "TIME_WAIT", () -> !lab.hosts.get(0).run(script).isEmpty());
        return Integer.parseInt(lab.hosts.get(0).run(script));
    }

    @Test
    void flowsThatWereNotCopiedContinueAfterATakeover() throws Exception {
        String config = config(ALL, "", "");
        try (ForwardingLab lab = start(null, config)) {
            lab.start(1, config);
            List<Client> clients = clients(lab, ALL, 1, 24_000);
            expect(clients, 'a');
            lab.routeTo(1);
            expect(clients, 'a');
        }
    }

    @Test
    void theStatusNamesAnEndpointWhosePortsRunOut() throws Exception {
        try (ForwardingLab lab = start(null, config(UDP, "udp: { idle-timeout: 10m },", ""))) {
            lab.hosts.get(0).run("sysctl -qw net.netfilter.nf_conntrack_udp_timeout=600");
            assertThat(problems(lab)).isEmpty();
            for (Service service : UDP) {
                for (int i = 0; i < 66_000; i++) {
                    try (DatagramSocket client = new DatagramSocket(source(service, i / 1000, 10_000 + i % 1000))) {
                        client.send(new DatagramPacket(new byte[1], 1, service.address()));
                    }
                }
                var endpoint = new InetSocketAddress(lab.backends.get(0).machine.address(service.ipv4()), 7000);
                String text = "no free udp source port on %s for endpoint %s"
                        .formatted(service.ip(), IpLiteral.textWithPort(endpoint));
                Poll.until(
                        () -> text + " in " + problems(lab),
                        () -> problems(lab).stream().anyMatch(problem -> problem.contains(text)));
            }
        }
    }

    /** Starts both nodes of a cluster, or else only the first. */
    private static ForwardingLab start(@Nullable Path cluster, String config) throws Exception {
        ForwardingLab lab = new ForwardingLab(cluster);
        lab.addSources();
        Shell.HOST.run(CLIENT_FIREWALL);
        lab.start(0, config);
        if (cluster != null) {
            lab.start(1, config);
        }
        return lab;
    }

    /** Clients of each service, with one address and consecutive ports. */
    private static List<Client> clients(ForwardingLab lab, List<Service> services, int address, int firstPort) {
        return services.stream()
                .flatMap(service -> IntStream.range(firstPort, firstPort + CLIENTS)
                        .mapToObj(port -> lab.client(service, source(service, address, port))))
                .toList();
    }

    /** Returns the sources that the backend sees. */
    private static List<SocketAddress> send(List<Client> clients, DatagramSocket backend) throws IOException {
        List<SocketAddress> sources = new ArrayList<>();
        for (Client client : clients) {
            DatagramPacket packet = new DatagramPacket(new byte[1], 1);
            client.udp().send(packet);
            backend.receive(packet);
            sources.add(packet.getSocketAddress());
        }
        return sources;
    }

    private static void closeFromBackend(ForwardingLab lab, List<Client> all) throws IOException {
        for (Socket socket : lab.backends.get(0).connections) {
            socket.shutdownOutput();
        }
        // If a client's FIN overtook its delayed ACK, the response to that ACK would draw a reset and end TIME_WAIT.
        Await.until(
                "the ACKs of the FINs",
                () -> lab.backends
                        .get(0)
                        .machine
                        .run("ss -Htn state fin-wait-1 'sport = 7000'")
                        .isBlank());
        for (Client client : all) {
            assertThat(client.tcp().getInputStream().read()).isEqualTo(-1);
            client.close();
        }
        Await.until("the closes", lab.backends.get(0).connections::isEmpty);
    }

    private static List<String> translations(ForwardingLab lab, int host) {
        return lab.hosts
                .get(host)
                .run(
                        "awk '/sport=514 / { print $3,substr($0,match($0,/src.*port=[0-9]+/), RLENGTH) }' $1 | sort -u",
                        "/proc/net/nf_conntrack")
                .lines()
                .toList();
    }

    private static List<String> problems(ForwardingLab lab) {
        ForwardingStatusMember status = new ForwardingStatusMember();
        return status.problems(status.read(lab.node(0).context())).stream()
                .map(ProblemReport::text)
                .toList();
    }
}

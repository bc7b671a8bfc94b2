package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two nodes in this JVM and two backends, each on its own {@link Machine}. The test's thread is the client. It needs
 * {@link OwnNetwork}. Both nodes have the virtual addresses on {@code lo}, and routes decide which gets the packets.
 */
final class ForwardingLab implements AutoCloseable {
    static final int PORT = 7000;

    static final Service NAT4 = service(Mode.NAT, "10.8.0.1");
    static final Service NAT6 = service(Mode.NAT, "fd00:8::1");
    static final Service DIRECT4 = service(Mode.DIRECT, "10.8.0.2");
    static final Service DIRECT6 = service(Mode.DIRECT, "fd00:8::2");
    static final List<Service> TCP = List.of(NAT4, NAT6, DIRECT4, DIRECT6);
    static final List<Service> UDP = TCP.stream()
            .map(each -> new Service(each.mode(), false, each.address()))
            .toList();

    final List<Machine> hosts = new ArrayList<>();
    final List<EchoBackend> backends = new ArrayList<>();
    private final Map<Integer, Node> nodes = new HashMap<>();
    private final List<Closeable> clients = new CopyOnWriteArrayList<>();
    private final @Nullable Path cluster;

    /** {@code cluster} is a directory for certificates, or null for nodes without a cluster. */
    ForwardingLab(@Nullable Path cluster) throws Exception {
        this.cluster = cluster;
        Shell.HOST.run("""
                sysctl -qw net.ipv6.conf.default.accept_dad=0
                ip link add lan group 9 address 02:00:00:00:00:01 up type bridge mcast_snooping 0
                ip address add 10.9.0.1/24 dev lan; ip address add fd00:9::1/64 dev lan
                """);
        for (int i = 0; i < 2; i++) {
            hosts.add(new Machine(11 + i));
            hosts.get(i).run("""
                    sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
                    for vip in 10.8.0.1 10.8.0.2 fd00:8::1 fd00:8::2; do ip address add $vip dev lo; done
                    """);
            Machine machine = new Machine(21 + i);
            machine.run("ip address add 10.8.0.2 dev lo; ip address add fd00:8::2 dev lo nodad");
            backends.add(new EchoBackend(machine, (char) ('a' + i)));
            Stream.of(machine.address(true), machine.address(false), DIRECT4.ip(), DIRECT6.ip())
                    .forEach(backends.get(i)::serveUdp);
        }
        routeTo(0);
    }

    private static Service service(Mode mode, String ip) {
        return new Service(mode, true, new InetSocketAddress(ip, PORT));
    }

    /** A listener and a pool for each service, with further keys that each end with a comma. Backend b is a backup. */
    static String config(List<Service> services, String listenerKeys, String poolKeys) {
        StringBuilder listeners = new StringBuilder("listeners:\n");
        StringBuilder pools = new StringBuilder("pools:\n");
        for (Service each : services) {
            listeners.append("  - { name: %1$s, %2$s bind: \"%3$s\", protocol: %4$s, forwarding: %5$s, pool: %1$s }\n"
                    .formatted(
                            name(each),
                            listenerKeys,
                            IpLiteral.textWithPort(each.address()),
                            each.protocol(),
                            each.mode().name().toLowerCase(Locale.ROOT)));
            pools.append("""
                      - { name: %s, %s
                          health-check: { type: tcp, port: 7999, interval: 200ms, timeout: 1s, rise: 1, fall: 2 },
                          zones: [ { name: a, endpoints: [ "%s:7000" ] }, { name: b, role: backup, endpoints: [ "%s:7000" ] } ] }
                    """.formatted(
                            name(each),
                            poolKeys,
                            each.ipv4() ? "10.9.0.21" : "[fd00:9::21]",
                            each.ipv4() ? "10.9.0.22" : "[fd00:9::22]"));
        }
        return listeners.append(pools).toString();
    }

    /** Leaves b as the only endpoint of each pool. */
    static String withoutA(String config) {
        return config.replaceAll("\\{ name: a, .*role: backup,", "{ name: b,");
    }

    /** The name of a service's listener and pool, such as {@code nat-tcp4}. */
    static String name(Service service) {
        return service.mode().name().toLowerCase(Locale.ROOT) + "-" + service.protocol() + (service.ipv4() ? 4 : 6);
    }

    /** Starts a node, and waits until forwarding lets it be ready. */
    Node start(int host, String config) {
        startUnready(host, config);
        Poll.until(
                () -> part(host).unreadyReason() + " " + part(host).states(),
                () -> part(host).unreadyReason() == null);
        return node(host);
    }

    void startUnready(int host, String config) {
        nodes.put(host, hosts.get(host).call(() -> Node.start(read(host, config))));
    }

    void reload(int host, String config) {
        hosts.get(host).call(() -> {
            node(host).reload(read(host, config));
            return null;
        });
    }

    void stop(int host) {
        hosts.get(host).call(() -> nodes.remove(host).stop(Duration.ZERO));
    }

    private Config read(int host, String config) throws Exception {
        String head = "node: { name: lb-%d, workers: 1 }\n".formatted(host);
        if (cluster != null) {
            var member = Certificates.write(
                    cluster,
                    "member",
                    Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "member")
                            .addExtendedKeyUsageClientAuth()
                            .buildIssuedBy(Certificates.authority()));
            Path ca = Certificates.writeAuthority(cluster, "ca", Certificates.authority());
            head += "cluster: { bind: 10.9.0.%d:7946, peers: [ 10.9.0.11:7946, 10.9.0.12:7946 ], \n"
                            .formatted(11 + host)
                    + "  tls: { certificate: %s, key: %s, ca: %s } }\n".formatted(member.chain(), member.key(), ca);
        }
        var result = ConfigReader.read("lab.yaml", head + config);
        assertThat(result).as("%s", result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config();
    }

    Node node(int host) {
        return nodes.get(host);
    }

    ForwardingPart part(int host) {
        return node(host).context().part(ForwardingPart.class);
    }

    /** Waits until all services of a node are in a state. */
    void await(int host, Predicate<ServiceState> condition) {
        Await.until(
                Duration.ofSeconds(30),
                () -> part(host).states().stream()
                        .filter(condition.negate())
                        .map(state -> name(state.service()) + " " + state.flows() + " " + state.failure())
                        .toList()
                        .toString(),
                () -> !part(host).states().isEmpty()
                        && part(host).states().stream().allMatch(condition));
    }

    /** Moves the virtual addresses. */
    void routeTo(int host) throws Exception {
        String script = "ip route replace 10.8.0.0/24 via 10.9.0.$1; ip route replace fd00:8::/64 via fd00:9::$1";
        backends.forEach(backend -> backend.machine.run(script, 11 + host));
        Shell.HOST.run(script, 11 + host);
    }

    /** Lets the test's thread send from every {@link #source}. */
    void addSources() throws Exception {
        Shell.HOST.run("""
                sysctl -qw net.ipv6.ip_nonlocal_bind=1
                ip route replace local 10.7.0.0/16 dev lo; ip route replace local fd00:7::/64 dev lo
                """);
        Stream.concat(hosts.stream(), backends.stream().map(backend -> backend.machine))
                .forEach(each ->
                        each.run("ip route add 10.7.0.0/16 via 10.9.0.1; ip route add fd00:7::/64 via fd00:9::1"));
    }

    /** The address of a numbered client, in the family of the service. */
    static InetSocketAddress source(Service service, int client, int port) {
        return new InetSocketAddress(
                service.ipv4() ? "10.7." + client / 250 + "." + (client % 250 + 1) : "fd00:7::1:" + client, port);
    }

    /** A TCP connection or UDP flow. */
    record Client(Service service, Closeable socket) {
        /** The name of the backend that responds, '!' for a reset, or '?' for silence. */
        char ask() {
            try {
                if (socket instanceof DatagramSocket udp) {
                    // Larger than the MTU, so that it is fragmented.
                    DatagramPacket packet = new DatagramPacket(new byte[3000], 3000);
                    udp.send(packet);
                    udp.receive(packet);
                    return (char) packet.getData()[0];
                }
                if (!tcp().isConnected()) {
                    tcp().connect(service.address(), 10_000);
                }
                tcp().getOutputStream().write('x');
                return (char) tcp().getInputStream().read();
            } catch (IOException e) {
                return e instanceof SocketTimeoutException ? '?' : '!';
            }
        }

        /** Sends a FIN, after which the backend keeps its side open. */
        void halfClose() throws IOException {
            tcp().getOutputStream().write('h');
            assertThat(tcp().getInputStream().read()).isPositive();
            tcp().shutdownOutput();
        }

        DatagramSocket udp() {
            return (DatagramSocket) socket;
        }

        Socket tcp() {
            return (Socket) socket;
        }

        void close() {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public String toString() {
            return name(service);
        }
    }

    /** It connects with its first request. */
    Client client(Service service) {
        return client(service, null);
    }

    Client client(Service service, @Nullable InetSocketAddress source) {
        try {
            Closeable socket = service.tcp() ? new Socket() : new DatagramSocket(source);
            clients.add(socket);
            if (socket instanceof DatagramSocket udp) {
                udp.connect(service.address());
                udp.setSoTimeout(5_000);
            } else {
                ((Socket) socket).setSoTimeout(10_000);
                if (source != null) {
                    ((Socket) socket).bind(source);
                }
            }
            return new Client(service, socket);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Opens clients of each service, which must reach a backend. */
    List<Client> connect(List<Service> services, int each, char backend) {
        List<Client> opened = services.stream()
                .flatMap(service -> Stream.generate(() -> client(service)).limit(each))
                .toList();
        expect(opened, backend);
        return opened;
    }

    static void expect(List<Client> clients, char response) {
        clients.forEach(client -> assertThat(client.ask()).as("%s", client).isEqualTo(response));
    }

    /** Backend a sends 30 kB in each round, without a request. These must be all of its clients. */
    void download(List<Client> readers, int rounds) {
        for (int round = 0; round < rounds; round++) {
            assertThatCode(() -> backends.get(0).push(30_000)).doesNotThrowAnyException();
            readers.forEach(client -> assertThatCode(
                            () -> new DataInputStream(client.tcp().getInputStream()).readFully(new byte[30_000]))
                    .as("%s", client)
                    .doesNotThrowAnyException());
        }
    }

    /** Waits until ten new clients in a row get a response. */
    void awaitNewClients(List<Service> services, char response) {
        for (Service service : services) {
            Poll.until(
                    () -> name(service) + " responds with " + response,
                    () -> IntStream.range(0, 10).allMatch(i -> {
                        Client client = client(service);
                        char got = client.ask();
                        client.close();
                        return got == response;
                    }));
        }
    }

    @Override
    public void close() throws IOException {
        List.copyOf(nodes.keySet()).forEach(this::stop);
        for (Closeable client : clients) {
            client.close();
        }
        for (EchoBackend backend : backends) {
            backend.close();
            backend.machine.close();
        }
        hosts.forEach(Machine::close);
        assertThatCode(() -> Shell.HOST.run("ip link delete group 9")).doesNotThrowAnyException();
    }
}

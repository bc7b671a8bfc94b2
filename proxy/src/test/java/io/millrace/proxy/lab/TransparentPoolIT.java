package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client, a node and a backend in three network namespaces, with the routing commands of the manual. */
@Tag("traffic")
@Timeout(180)
class TransparentPoolIT {

    private static final Path MANUAL = Path.of("..", "docs", "traffic", "CLIENT-ADDRESSES.md");
    private static final String HOLD = "sh -c 'echo ready; exec sleep 180'";

    /** $1 and $2 are processes in the client's and the backend's namespace. The node does not forward packets. */
    private static final String NETWORK = """
            join() {
                ip link add name "$2" type veth peer name eth0 netns "$1"
                ip address add "$3.1/24" dev "$2"
                ip address add "$4::1/64" dev "$2" nodad
                ip link set "$2" up
                echo 1 > "/proc/sys/net/ipv4/conf/$2/rp_filter"
                nsenter -t "$1" -n sh -ec "
                    ip address add $3.7/24 dev eth0; ip address add $4::7/64 dev eth0 nodad; ip link set eth0 up
                    ip route add default via $3.1; ip -6 route add default via $4::1"
            }
            ip link set lo up
            join "$1" front 192.0.2 2001:db8
            join "$2" back 10.0.0 fd00
            """;

    private static final String CONFIG = """
            node: { workers: 1, transport: %s }
            listeners:
              - { name: http4, bind: [ 192.0.2.1:8004, "[2001:db8::1]:8004" ], protocol: http, pool: v4 }
              - { name: http6, bind: [ 192.0.2.1:8006, "[2001:db8::1]:8006" ], protocol: http, pool: v6 }
              - { name: tcp4, bind: [ 192.0.2.1:9004, "[2001:db8::1]:9004" ], protocol: tcp, pool: v4 }
              - { name: tcp6, bind: [ 192.0.2.1:9006, "[2001:db8::1]:9006" ], protocol: tcp, pool: v6 }
              - { name: udp4, bind: [ 192.0.2.1:7004, "[2001:db8::1]:7004" ], protocol: udp, pool: v4 }
              - { name: udp6, bind: [ 192.0.2.1:7006, "[2001:db8::1]:7006" ], protocol: udp, pool: v6 }
            pools:
              - name: v4
                transparent: true
                timeouts: { connect: 10s }
                health-check: { type: http, path: /check, timeout: 30s }
                endpoints: [ 10.0.0.7:8080 ]
              - { name: v6, transparent: true, timeouts: { connect: 10s }, endpoints: [ "[fd00::7]:8080" ] }
            """.formatted(TestTransport.name());

    @TempDir
    Path directory;

    @Test
    void backendsSeeTheClientOverTcpHttpAndUdp() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        try (ChildProcess site = ready(Shell.HOST.start("exec unshare -rn " + HOLD));
                ChildProcess client = ready(inside(site).start("exec unshare -n " + HOLD));
                ChildProcess backend = ready(inside(site)
                        .through("unshare", "-n")
                        .start(
                                // Java finds no IPv6 while all interfaces are down.
                                "ip link set lo up; exec \"$1\" -XX:TieredStopAtLevel=1 -cp \"$2\" \"$3\"",
                                java,
                                System.getProperty("java.class.path"),
                                Backend.class.getName()))) {
            inside(site).run(NETWORK, client.pid(), backend.pid());
            inside(site).run(routingOfTheManual());
            try (ChildProcess node = run(inside(site), "-all,+net_raw", CONFIG)) {
                node.awaitCount("pool v6", 1);

                assertThat(sources(inside(client), "192.0.2.1", 4)).containsOnly("192.0.2.7");
                assertThat(sources(inside(client), "2001:db8::1", 6)).containsOnly("2001:db8::7");
                assertThat(sources(inside(client), "2001:db8::1", 4)).containsOnly("10.0.0.1");
                assertThat(sources(inside(client), "192.0.2.1", 6)).containsOnly("fd00::1");
                assertThat(backend.awaitLine(line -> line.startsWith("/check"))).isEqualTo("/check 10.0.0.1");
            }
        }
    }

    @Test
    void aMissingCapabilityFailsTheStartAndTheReload() throws Exception {
        String problem = "pool app: transparent needs the capability CAP_NET_RAW";
        String config = """
                node: { workers: 1 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: app } ]
                pools: [ { name: app, transparent: true, endpoints: [ 127.0.0.1:8080 ] } ]
                """;
        Shell alone = Shell.HOST.through("unshare", "-rn");
        try (ChildProcess node = run(alone, "-all", config)) {
            assertThat(node.awaitExit()).isNotZero();
            assertThat(node.lines()).anyMatch(line -> line.contains(problem));
        }
        try (ChildProcess node = run(alone, "-all", config.replace("true", "false"))) {
            node.awaitCount("pool app", 1);
            Files.writeString(directory.resolve("millrace.yaml"), config);
            node.signal("HUP");
            node.awaitCount(problem, 1);
            assertThat(node.alive()).isTrue();
        }
    }

    private static ChildProcess ready(ChildProcess process) {
        process.awaitLine("ready"::equals);
        return process;
    }

    private static Shell inside(ChildProcess process) {
        return Shell.HOST.through("nsenter", "--preserve-credentials", "-U", "-n", "-t", Long.toString(process.pid()));
    }

    private static String routingOfTheManual() throws IOException {
        String page = Files.readString(MANUAL);
        int start = page.indexOf("nft add table");
        return page.substring(start, page.indexOf("```", start));
    }

    private ChildProcess run(Shell shell, String capabilities, String config) throws IOException {
        return shell.through(
                        "env",
                        "MILLRACE_JAVA=" + System.getProperty("java.home"),
                        "MILLRACE_JVM_OPTS=" + MillraceProgram.QUICK_START,
                        "MILLRACE_RUNTIME_DIR=" + directory)
                .start(
                        "ip link set lo up; exec setpriv --bounding-set=\"$1\" ../bin/millrace run \"$2\"",
                        capabilities,
                        Files.writeString(directory.resolve("millrace.yaml"), config));
    }

    /** The addresses that the backend of an IP version sees over HTTP, TCP and UDP. */
    private static List<String> sources(Shell client, String node, int version) throws Exception {
        String get = "curl -sSgm 30 --noproxy '*' \"http://$1:$2/\"";
        String host = node.contains(":") ? "[" + node + "]" : node;
        String datagram = "exec 3<>/dev/udp/$0/$1; echo >&3; timeout 30 head -n 1 <&3";
        return List.of(
                client.run(get, host, 8000 + version),
                client.run(get, host, 9000 + version),
                client.run("bash -c \"$1\" \"$2\" \"$3\"", datagram, node, 7000 + version));
    }

    /** Responds to requests and datagrams with their source address. */
    static final class Backend {

        private Backend() {}

        public static void main(String[] arguments) throws IOException {
            HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
            server.createContext("/", exchange -> {
                String source = ClientAddress.text(exchange.getRemoteAddress().getAddress());
                System.out.println(exchange.getRequestURI() + " " + source);
                exchange.sendResponseHeaders(200, source.length());
                exchange.getResponseBody().write(source.getBytes(US_ASCII));
                exchange.close();
            });
            server.start();
            try (DatagramSocket socket = new DatagramSocket(8080)) {
                System.out.println("ready");
                while (true) {
                    DatagramPacket packet = new DatagramPacket(new byte[16], 16);
                    socket.receive(packet);
                    packet.setData((ClientAddress.text(packet.getAddress()) + "\n").getBytes(US_ASCII));
                    socket.send(packet);
                }
            }
        }
    }
}

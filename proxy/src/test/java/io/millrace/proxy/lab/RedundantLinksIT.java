package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.feature.links.LinkStatus;
import io.millrace.proxy.feature.links.NodeLinks;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node and a data center in two network namespaces, joined by two lines and a slower path, as in docs/recovery/LINKS.md. */
@Tag("ha")
@Timeout(180)
class RedundantLinksIT {

    private static final String LINE_1 = "10.9.1.2";
    private static final String LINE_2 = "10.9.2.2";
    private static final String VPN = "10.9.3.2";

    /** $1 is a process in the data center's namespace. */
    private static final String NETWORK = """
            ip link set lo up
            far() { nsenter -t "$pid" -n "$@"; }
            pid=$1
            for each in 1:eth1:100mbit 2:eth2:100mbit 3:tun0:10mbit; do
              IFS=: read -r number name rate <<< "$each"
              ip link add name "$name" type veth peer name "$name" netns "$pid"
              ip address add "10.9.$number.2/24" dev "$name"
              ip link set "$name" up
              tc qdisc add dev "$name" root tbf rate "$rate" burst 64k latency 20ms
              far ip address add "10.9.$number.1/24" dev "$name"
              far ip link set "$name" up
              far tc qdisc add dev "$name" root tbf rate "$rate" burst 64k latency 20ms
            done
            far ip link set lo up
            far ip address add 172.16.0.5/32 dev lo
            far ip address add 172.16.0.6/32 dev lo
            far nft 'add table inet lab; add chain inet lab in { type filter hook input priority 0; }'

            ip route add 172.16.0.0/16 via 10.9.1.1 dev eth1 table 101
            ip rule add from 10.9.1.2 table 101
            ip route add 172.16.0.0/16 via 10.9.2.1 dev eth2 table 102
            ip rule add from 10.9.2.2 table 102
            ip route add 172.16.0.0/16 via 10.9.3.1 dev tun0 metric 100
            for name in eth1 eth2 tun0; do echo 2 > "/proc/sys/net/ipv4/conf/$name/rp_filter"; done
            """;

    /* Pool fresh opens a connection for each request, and pool pooled keeps its connections. Pool pinged gets no traffic. */
    private static final String SETUP = """
            links:
              - { name: line-1, source: [ 10.9.1.2 ], bandwidth: 100Mbit, hold-down: 1s }
              - { name: line-2, source: [ 10.9.2.2 ], bandwidth: 100Mbit, hold-down: 1s }
              - name: vpn
                interface: tun0
                bandwidth: 10Mbit
                hold-down: 1s
                health-check: { type: icmp, address: 10.9.3.1, timeout: 3s }
            listeners:
              - { name: fresh, bind: 127.0.0.1:0, protocol: http, pool: fresh }
              - { name: pooled, bind: 127.0.0.1:0, protocol: http, pool: pooled }
            pools:
              - name: fresh
                idle-connections: { max: 0 }
                timeouts: { connect: 5s }
                health-check: { type: tcp, interval: 100ms, timeout: 3s }
                zones: [ { name: dc, via: %1$s, endpoints: [ 172.16.0.5:8080, 172.16.0.6:8080 ] } ]
              - name: pooled
                timeouts: { connect: 5s }
                health-check: { type: http, interval: 100ms, timeout: 3s }
                zones: [ { name: dc, via: %1$s, endpoints: [ 172.16.0.5:8080, 172.16.0.6:8080 ] } ]
              - name: pinged
                health-check: { type: icmp, interval: 100ms, timeout: 3s }
                zones: [ { name: dc, via: %1$s, endpoints: [ 172.16.0.5:8080 ] } ]
            """.formatted("{ primary: [ line-1, line-2 ], backup: [ vpn ] }");

    @Test
    void trafficFollowsTheLinksAndNoRequestFails() throws Exception {
        try (ChildProcess lab = new ChildProcess(Map.of(), inNamespace("-rn", Site.class))) {
            assertThat(lab.awaitExit(150))
                    .as("%s", String.join("\n", lab.lines()))
                    .isZero();
            lab.lines().stream().filter(line -> line.startsWith("links: ")).forEach(System.out::println);
        }
    }

    static void shell(String script, String argument) throws Exception {
        Map<String, String> path = Map.of("PATH", System.getenv("PATH") + ":/usr/sbin:/sbin");
        try (ChildProcess shell = new ChildProcess(path, "bash", "-ec", script, "bash", argument)) {
            assertThat(shell.awaitExit()).as("%s", shell.lines()).isZero();
        }
    }

    static String[] inNamespace(String flags, Class<?> main) {
        return new String[] {
            "unshare",
            flags,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            "--add-opens=java.base/java.nio=ALL-UNNAMED",
            "--add-opens=java.base/java.io=ALL-UNNAMED",
            "--add-opens=java.base/java.net=ALL-UNNAMED",
            "-Dsun.net.httpserver.nodelay=true",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName()
        };
    }

    /** The backends. Each response names the address that the request came from, and so the link. */
    static final class DataCenter {
        private DataCenter() {}

        public static void main(String[] arguments) throws Exception {
            HttpServer server = HttpServer.create(new InetSocketAddress(8080), 1000);
            server.createContext("/", exchange -> {
                byte[] body = exchange.getRemoteAddress()
                        .getAddress()
                        .getHostAddress()
                        .getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, body.length);
                exchange.getResponseBody().write(body);
                exchange.close();
            });
            server.setExecutor(Executors.newCachedThreadPool());
            server.start();
            System.out.println("listening");
            ProcessHandle.current().parent().orElseThrow().onExit().join();
            System.exit(0);
        }
    }

    /** The node and its clients. A failed check ends the process with exit code 1. */
    static final class Site {
        private static final Duration PATIENCE = Duration.ofSeconds(30);
        private static final int CLIENTS_PER_POOL = 8;
        private static final int REQUESTS_AFTER_THE_DROP = 200;

        private final TestNode node;
        private final String dataCenter;
        private final Queue<String> failures = new ConcurrentLinkedQueue<>();
        private final AtomicLong responses = new AtomicLong();
        private volatile Set<String> sources = ConcurrentHashMap.newKeySet();
        private volatile boolean running = true;

        private Site(TestNode node, long dataCenterPid) {
            this.node = node;
            this.dataCenter = Long.toString(dataCenterPid);
        }

        public static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
                failure.printStackTrace(System.out);
                System.exit(1);
            });
            try (ChildProcess dataCenter = new ChildProcess(Map.of(), inNamespace("-n", DataCenter.class))) {
                dataCenter.awaitLine(line -> line.equals("listening"));
                shell(NETWORK, Long.toString(dataCenter.pid()));
                try (TestNode node = TestNode.start(1, SETUP)) {
                    new Site(node, dataCenter.pid()).run();
                }
            }
        }

        private void run() throws Exception {
            List<Thread> clients = new ArrayList<>();
            for (int i = 0; i < 2 * CLIENTS_PER_POOL; i++) {
                String listener = i % 2 == 0 ? "fresh" : "pooled";
                clients.add(new Thread(() -> sendRequests(listener)));
            }
            clients.forEach(Thread::start);
            awaitSources(LINE_1, LINE_2);
            Await.until(PATIENCE, () -> "warm-up", () -> responses.get() > 300);
            awaitLinks(LinkStatus.State.UP, LinkStatus.State.UP, LinkStatus.State.UP);

            nft("add rule inet lab in iifname eth1 drop");
            requireConnectsToLeave(
                    node.node().context().part(NodeLinks.class).links().named("line-1"));
            awaitSources(LINE_2);

            nft("add rule inet lab in iifname eth2 drop");
            awaitSources(VPN);
            awaitLinks(LinkStatus.State.DOWN, LinkStatus.State.DOWN, LinkStatus.State.UP);

            nft("flush chain inet lab in");
            awaitSources(LINE_1, LINE_2);

            shell("ip link delete tun0", dataCenter);
            awaitLinks(LinkStatus.State.UP, LinkStatus.State.UP, LinkStatus.State.DOWN);

            running = false;
            for (Thread client : clients) {
                client.join();
            }
            System.out.println("links: " + responses + " responses, " + failures.size() + " failures");
            assertThat(failures).isEmpty();
            assertThat(node.node().health().transitions())
                    .extracting(Transition::kind)
                    .contains(Kind.LINK_DOWN, Kind.LINK_FAILOVER, Kind.LINK_UP, Kind.LINK_FAILBACK)
                    .doesNotContain(Kind.ENDPOINT_DOWN, Kind.ENDPOINT_EJECTED);
        }

        private void sendRequests(String listener) {
            while (running) {
                try (RawClient client = RawClient.connect(node.address(listener))) {
                    WireResponse response = client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                    if (response.status() == 200) {
                        sources.add(response.text());
                        responses.incrementAndGet();
                    } else {
                        failures.add(listener + ": " + response.status() + " " + response.text());
                    }
                } catch (IOException e) {
                    failures.add(listener + ": " + e);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(60));
            }
        }

        /*
         * A client whose request is on the dropped line sends nothing more for a while, so this also sends requests
         * that nobody waits for. Half of them would try the dropped line if it kept its share until its checks time out.
         */
        private void requireConnectsToLeave(Link link) throws IOException {
            long droppedNanos = System.nanoTime();
            long lastNanos = droppedNanos;
            long connectsBefore = link.connects().sum();
            long connects = connectsBefore;
            List<RawClient> unanswered = new ArrayList<>();
            for (int i = 0; i < REQUESTS_AFTER_THE_DROP; i++) {
                unanswered.add(RawClient.connect(node.address("fresh")).send("GET / HTTP/1.1\r\nHost: a\r\n\r\n"));
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                if (link.connects().sum() > connects) {
                    connects = link.connects().sum();
                    lastNanos = System.nanoTime();
                }
            }
            for (RawClient client : unanswered) {
                try (client) {
                    assertThat(client.response().status()).isEqualTo(200);
                }
            }
            System.out.printf(
                    "links: %d connects over the dropped line, the last after %d ms%n",
                    connects - connectsBefore, TimeUnit.NANOSECONDS.toMillis(lastNanos - droppedNanos));
            assertThat(connects - connectsBefore)
                    .as("connects over the dropped line")
                    .isLessThan(REQUESTS_AFTER_THE_DROP / 2);
        }

        /** Waits until a hundred responses in a row have come over exactly these links. */
        private void awaitSources(String... expected) {
            Await.until(PATIENCE, () -> "responses over " + List.of(expected) + ", not " + sources, () -> {
                sources = ConcurrentHashMap.newKeySet();
                long enough = responses.get() + 100;
                Await.until(PATIENCE, () -> "responses; failures: " + failures, () -> responses.get() >= enough);
                return sources.equals(Set.of(expected));
            });
        }

        private void awaitLinks(LinkStatus.State... expected) {
            Await.until(
                    PATIENCE,
                    () -> List.of(expected) + ", not "
                            + node.node()
                                    .context()
                                    .part(NodeLinks.class)
                                    .health()
                                    .status(),
                    () -> states().toList().equals(List.of(expected)));
        }

        private Stream<LinkStatus.State> states() {
            return node.node().context().part(NodeLinks.class).health().status().stream()
                    .map(LinkStatus::state);
        }

        private void nft(String command) throws Exception {
            shell("nsenter -t \"$1\" -n nft " + command, dataCenter);
        }
    }
}

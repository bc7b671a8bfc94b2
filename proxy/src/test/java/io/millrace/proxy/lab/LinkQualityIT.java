package io.millrace.proxy.lab;

import static io.millrace.proxy.lab.RedundantLinksIT.inNamespace;
import static io.millrace.proxy.lab.RedundantLinksIT.shell;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.feature.links.LinkReport;
import io.millrace.proxy.feature.links.LinkStatus.State;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A line and two VPNs between two network namespaces, with real loss and delay, as in docs/recovery/LINK-QUALITY.md. */
@Tag("ha")
@Timeout(300)
class LinkQualityIT {

    private static final String LINE = "10.9.1.2";
    private static final String VPN_1 = "10.9.2.2";
    private static final String VPN_2 = "10.9.3.2";

    /** The line: it copies packets between two tun devices. SIGUSR1 delays each by 300 ms, and SIGUSR2 ends that. */
    private static final String RELAY = """
            import collections, fcntl, os, select, signal, struct, time
            def tun(name):
                device = os.open("/dev/net/tun", os.O_RDWR)
                fcntl.ioctl(device, 0x400454CA, struct.pack("16sH22x", name, 0x1001))  # TUNSETIFF, without headers
                return device
            near, far = tun(b"link1"), tun(b"far1")
            delay, queue, parent = [0], collections.deque(), os.getppid()
            signal.signal(signal.SIGUSR1, lambda *_: delay.append(0.3))
            signal.signal(signal.SIGUSR2, lambda *_: delay.append(0))
            print("relaying", flush=True)
            while os.getppid() == parent:
                wait = max(0, queue[0][0] - time.monotonic()) if queue else 1
                for device in select.select([near, far], [], [], wait)[0]:
                    queue.append((time.monotonic() + delay[-1], near + far - device, os.read(device, 65536)))
                while queue and queue[0][0] <= time.monotonic():
                    try:
                        os.write(*queue.popleft()[1:])
                    except OSError:
                        pass  # The other end is not up yet.
            """;

    /** $1 is a process in the data center's namespace. */
    private static final String NETWORK = """
            pid=$1
            far() { nsenter -t "$pid" -n "$@"; }
            ip link set lo up
            ip link set far1 netns "$pid"
            for n in 2 3; do ip link add name "link$n" type veth peer name "far$n" netns "$pid"; done
            for n in 1 2 3; do
              ip address add "10.9.$n.2/24" dev "link$n"
              ip link set "link$n" up
              far ip address add "10.9.$n.1/24" dev "far$n"
              far ip link set "far$n" up
              ip route add 172.16.0.0/16 via "10.9.$n.1" dev "link$n" table "10$n"
              ip rule add from "10.9.$n.2" table "10$n"
            done
            far ip link set lo up
            far ip address add 172.16.0.5/32 dev lo
            far nft 'add table inet lab; add chain inet lab in { type filter hook input priority 0; }'
            """;

    /* The long timeouts keep a busy machine from taking a link DOWN. */
    private static final String SETUP = """
            links:
              - name: line
                source: [ 10.9.1.2 ]
                hold-down: 1s
                health-check: { type: icmp, address: 10.9.1.1, interval: 50ms, timeout: 2s, max-loss: 3%, max-delay: 300ms }
              - name: vpn-1
                source: [ 10.9.2.2 ]
                hold-down: 1s
                health-check: { type: tcp, address: 10.9.2.1, port: 8080, interval: 50ms, timeout: 2s, max-loss: 3% }
              - name: vpn-2
                source: [ 10.9.3.2 ]
                health-check: { type: icmp, address: 10.9.3.1, interval: 50ms, timeout: 2s }
            listeners:
              - { name: web, bind: 127.0.0.1:0, protocol: http, pool: erp }
              - { name: relay, bind: 127.0.0.1:0, protocol: tcp, pool: erp }
            pools:
              - name: erp
                close-on-down: true
                via: { primary: [ line ], backup: [ vpn-1, vpn-2 ], backup-order: listed }
                endpoints: [ 172.16.0.5:8080 ]
            """;

    @Test
    void trafficLeavesLossyAndSlowLinksAndReturnsInOrder() throws Exception {
        try (ChildProcess lab = new ChildProcess(Map.of(), inNamespace("-rn", Site.class))) {
            assertThat(lab.awaitExit(280))
                    .as("%s", String.join("\n", lab.lines()))
                    .isZero();
            lab.lines().stream().filter(line -> line.startsWith("links: ")).forEach(System.out::println);
        }
    }

    /** The node and its clients. A failed check ends the process with exit code 1. */
    static final class Site {
        private static final Duration PATIENCE = Duration.ofMinutes(2);
        private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

        private final TestNode node;
        private final String dataCenter;

        /** Its requests reuse a pooled backend connection. */
        private final RawClient client;

        /** A TCP relay that stays on the line throughout. */
        private final RawClient relayed;

        private Site(TestNode node, long dataCenterPid) throws IOException {
            this.node = node;
            this.dataCenter = Long.toString(dataCenterPid);
            this.client = RawClient.connect(node.address("web"));
            this.relayed = RawClient.connect(node.address("relay"));
        }

        public static void main(String[] arguments) throws Exception {
            Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
                failure.printStackTrace(System.out);
                System.exit(1);
            });
            try (ChildProcess far = new ChildProcess(Map.of(), inNamespace("-n", RedundantLinksIT.DataCenter.class));
                    ChildProcess line = new ChildProcess(Map.of(), "python3", "-c", RELAY)) {
                far.awaitLine("listening"::equals);
                line.awaitLine("relaying"::equals);
                shell(NETWORK, Long.toString(far.pid()));
                try (TestNode node = TestNode.start(1, SETUP)) {
                    new Site(node, far.pid()).run(line);
                }
            }
        }

        private void run(ChildProcess line) throws Exception {
            await("the start", LINE, State.UP, State.UP);

            nft("add rule inet lab in iifname far1 numgen random mod 100 lt 5 drop");
            await("5 % loss on the line", VPN_1, State.DEGRADED, State.UP);
            nft("insert rule inet lab in iifname far2 numgen random mod 100 lt 15 drop");
            await("15 % loss on the first VPN", VPN_2, State.DEGRADED, State.DEGRADED);
            nft("flush chain inet lab in");
            await("no loss", LINE, State.UP, State.UP);

            line.signal("USR1");
            await("600 ms on the line", VPN_1, State.DEGRADED, State.UP);
            assertThat(links().getFirst().delayMillis()).isGreaterThan(300);
            assertThat(links().getFirst().cause()).contains("max-delay");
            assertThat(node.node().health().transitions())
                    .extracting(Transition::kind)
                    .contains(Kind.LINK_DEGRADED, Kind.LINK_FAILOVER, Kind.LINK_RECOVERED, Kind.LINK_FAILBACK)
                    .doesNotContain(Kind.LINK_DOWN, Kind.ENDPOINT_DOWN, Kind.ENDPOINT_EJECTED);

            nft("add rule inet lab in iifname far2 drop");
            Await.until(PATIENCE, () -> "vpn-1 is down", () -> links().get(1).state() == State.DOWN);
            await("the first VPN dead", VPN_2, State.DEGRADED, State.DOWN);
            nft("flush chain inet lab in");
            await("the first VPN back", VPN_1, State.DEGRADED, State.UP);
            line.signal("USR2");
            await("no delay", LINE, State.UP, State.UP);
        }

        /** Sends requests until the links are in these states. All further ones must then come from {@code source}. */
        private void await(String what, String source, State ofLine, State ofFirstVpn) {
            long startNanos = System.nanoTime();
            Await.until(PATIENCE, () -> what + ": " + links(), () -> {
                Pace.pause(Duration.ofMillis(100));
                assertThat(sourceOf(relayed)).isEqualTo(LINE);
                List<LinkReport> links = links();
                boolean settled = links.get(0).state() == ofLine && links.get(1).state() == ofFirstVpn;
                return sourceOf(client).equals(source) && settled;
            });
            long millis = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
            for (int i = 0; i < 10; i++) {
                assertThat(sourceOf(client)).as(what).isEqualTo(source);
            }
            List<String> figures = links().stream()
                    .map(link -> link.name() + " " + link.loss() + " " + link.delayMillis() + " ms")
                    .toList();
            System.out.printf("links: %s: over %s after %d ms; %s%n", what, source, millis, figures);
        }

        private static String sourceOf(RawClient connection) {
            try {
                WireResponse response = connection.exchange(GET);
                assertThat(response.status()).isEqualTo(200);
                return response.text();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private List<LinkReport> links() {
            return LinkReport.of(node.node().context());
        }

        private void nft(String command) throws Exception {
            shell("nsenter -t \"$1\" -n nft " + command, dataCenter);
        }
    }
}

package io.millrace.proxy.lab.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.StalledLoad;
import io.millrace.proxy.testing.StalledPeers;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The real program with 512 MB of RAM and default limits, under every kind of stalled peer at full size. */
@Tag("soak")
@Timeout(400)
final class SmallMemoryIT {
    private static final long RAM_BYTES = 512_000_000;
    private static final String REQUEST = "GET /ok HTTP/1.1\r\nHost: healthy\r\n\r\n";
    /** Just below the connection limit that follows from 20,000 file descriptors. */
    private static final int CONNECTIONS = 7500;
    /** Fewer, because the kernel holds about 250 KB for each, or each takes a full handshake. */
    private static final int TRANSFERS = 3000;

    private static final int MULTIPLEXED_CONNECTIONS = 30;
    private static final int BURST = 1500;
    private static final int FLOWS = 4000;
    /** A load stays until so many normal requests have been served beside it. */
    private static final int PROBES_PER_LOAD = 10;
    /** Probes are at least 50 ms apart, and the budget may shed any tunnel or download that is less than 2 s old. */
    private static final int PROBES_UNTIL_ESTABLISHED = 45;

    @TempDir
    Path directory;

    @AutoClose
    private final StalledPeers peers = new StalledPeers();

    @AutoClose
    private final Background background = new Background();

    @AutoClose
    private MillraceProgram program;

    private final AtomicInteger probes = new AtomicInteger();
    private final CountDownLatch done = new CountDownLatch(1);
    private Future<?> probing;
    /** While {@code max-handshakes} is reached, the listener itself may refuse a handshake. */
    private volatile boolean handshakesFlooded;

    SmallMemoryIT() throws IOException {}

    @Test
    void survivesEachKindAndThenTheirMix() throws Exception {
        start("");
        for (StalledLoad load : StalledLoad.values()) {
            int count = load.multiplexed()
                    ? MULTIPLEXED_CONNECTIONS
                    : load.fillsSockets() || load == StalledLoad.TLS_RECORDS ? TRANSFERS : CONNECTIONS;
            handshakesFlooded = load == StalledLoad.TLS_HANDSHAKES;
            awaitProbes(2, load.name());
            open(load, count);
            holdAndDisconnect(load.name());
            awaitProbes(2, load.name());
        }
        mix();
        peers.openFlows(address("flows"), FLOWS);
        holdAndDisconnect("UDP flows");
        finish();
    }

    @Test
    void survivesWithManyProcessors() throws Exception {
        start("-XX:ActiveProcessorCount=128");
        open(StalledLoad.REQUEST_HEADS, CONNECTIONS);
        holdAndDisconnect("request heads");
        mix();
        finish();
    }

    /** Opens them in bursts, so that a busy test machine does not queue more work than a probe waits for. */
    private void open(StalledLoad load, int count) throws IOException {
        for (int opened = 0; opened < count; opened += BURST) {
            peers.open(load, address(load.listener()), Math.min(BURST, count - opened));
            awaitProbes(2, load.name());
        }
    }

    private void mix() throws Exception {
        for (int round = 0; round < 30; round++) {
            for (StalledLoad load : StalledLoad.values()) {
                peers.open(load, address(load.listener()), load.multiplexed() ? 1 : 10);
            }
            peers.openFlows(address("flows"), 25);
        }
        holdAndDisconnect("mix");
    }

    private void start(String jvmOptions) throws IOException {
        String node = "node: { shutdown-grace: 0s, transport: " + TestTransport.name()
                + " }\nadmin: { bind: \"127.0.0.1:0\" }\n";
        program = new MillraceProgram(
                directory.resolve("millrace.yaml"),
                node + peers.config(directory),
                Map.of("MILLRACE_JVM_OPTS", "-XX:MaxRAM=512m " + jvmOptions, "MILLRACE_ARCHIVE", "off"));
        InetSocketAddress web = address("web");
        InetSocketAddress secure = address("secure");
        probing = background.start(() -> probe(web, secure));
        awaitProbes(PROBES_UNTIL_ESTABLISHED, "no load");
    }

    /** Sends normal requests on new connections, and keeps a download, a tunnel and a keep-alive connection in use. */
    private int probe(InetSocketAddress web, InetSocketAddress secure) throws Exception {
        try (RawClient keptAlive = RawClient.connect(web);
                RawClient tunnel = RawClient.connect(web);
                RawClient download = RawClient.connect(web, 64 * 1024)) {
            tunnel.send("GET /echo HTTP/1.1\r\nHost: healthy\r\nConnection: upgrade\r\nUpgrade: bulk\r\n\r\n");
            assertThat(tunnel.response().status()).isEqualTo(101);
            download.send("GET /download HTTP/1.1\r\nHost: healthy\r\n\r\n");
            do {
                try (RawClient client = RawClient.connect(web)) {
                    assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
                }
                if (!handshakesFlooded) {
                    try (RawClient client = RawClient.over(TlsClients.connect(secure, "localhost"))) {
                        assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
                    }
                }
                assertThat(keptAlive.exchange(REQUEST).text()).isEqualTo("ok");
                assertThat(tunnel.send("ping").readExactly(4)).asString().isEqualTo("ping");
                assertThat(download.readExactly(64 * 1024)).hasSize(64 * 1024);
                probes.incrementAndGet();
            } while (!done.await(50, TimeUnit.MILLISECONDS));
        }
        return probes.get();
    }

    private void awaitProbes(int count, String load) {
        int wanted = probes.get() + count;
        Await.until(
                Duration.ofSeconds(60),
                () -> "requests beside " + load,
                () -> probing.isDone() || probes.get() >= wanted);
    }

    private void holdAndDisconnect(String load) throws Exception {
        awaitProbes(PROBES_PER_LOAD, load);
        assertThat(program.process().alive())
                .as("alive under %s: %s", load, program.process().lines())
                .isTrue();
        if (probing.isDone()) {
            assertThat(probing).as("normal requests beside %s", load).succeedsWithin(Duration.ZERO);
        }
        long peakBytes = peakResidentBytes();
        System.out.printf("%tT %s: VmHWM %d MB%n", System.currentTimeMillis(), load, peakBytes / 1_000_000);
        assertThat(peakBytes).as("VmHWM after %s", load).isLessThan(RAM_BYTES);
        peers.disconnect();
    }

    private void finish() throws Exception {
        done.countDown();
        Background.result(probing);
        List<String> log = program.process().lines();
        assertThat(log).anyMatch(line -> line.contains("memory budget of"));
        assertThat(log).noneMatch(line -> line.contains("ERROR") || line.contains("OutOf"));
    }

    private InetSocketAddress address(String listener) {
        Pattern line = Pattern.compile("listener " + listener + " \\(.*127\\.0\\.0\\.1:(\\d+)");
        Matcher port = line.matcher(
                program.process().awaitLine(each -> line.matcher(each).find()));
        assertThat(port.find()).isTrue();
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port.group(1)));
    }

    private long peakResidentBytes() throws IOException {
        String status = Files.readString(
                Path.of("/proc", Long.toString(program.process().pid()), "status"));
        Matcher peak = Pattern.compile("VmHWM:\\s+(\\d+) kB").matcher(status);
        assertThat(peak.find()).isTrue();
        return Long.parseLong(peak.group(1)) * 1024;
    }
}

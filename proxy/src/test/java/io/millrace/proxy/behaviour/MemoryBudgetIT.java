package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.StalledLoad;
import io.millrace.proxy.testing.StalledPeers;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.WireResponse;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A node with a budget of 1 MiB sheds each kind of stalled peer, and serves the others. */
@Timeout(60)
@ExtendWith(CleanState.class)
@ExpectedLog("memory budget of 1 MiB reached")
@Tag("soak")
final class MemoryBudgetIT {
    private static final int BUDGET_BYTES = 1024 * 1024;
    private static final String REQUEST = "GET /ok HTTP/1.1\r\nHost: healthy\r\n\r\n";
    private static final String LARGE_HEADER = "X-Large: " + "x".repeat(60_000);

    @TempDir
    Path directory;

    @AutoClose
    private TestNode node;

    @AutoClose
    private StalledPeers peers;

    private String listenersAndPools;

    @BeforeEach
    void start() throws Exception {
        peers = new StalledPeers();
        listenersAndPools = peers.config(directory);
        node = TestNode.start(listenersAndPools);
    }

    private void reloadWithBudget(String budget) throws Exception {
        String text = "node: { name: test, workers: 2, transport: %s, memory-budget: %s }\n%s"
                .formatted(TestTransport.name(), budget, listenersAndPools);
        Config config = ((ConfigReader.Valid) ConfigReader.read("test.yaml", text)).config();
        node.node().reload(config);
    }

    private double shed(String kind) {
        return node.meter("millrace.memory.shed", "kind", kind);
    }

    private double usedBytes() {
        return node.meter("millrace.memory.budget.used.bytes");
    }

    private void awaitShed(String kind) {
        Await.until(
                Duration.ofSeconds(20),
                () -> "shed " + kind + ", with " + usedBytes() + " bytes in use",
                () -> shed(kind) > 0 && usedBytes() <= BUDGET_BYTES);
    }

    @ParameterizedTest
    @EnumSource
    void shedsStalledPeersAndServesOthers(StalledLoad load) throws Exception {
        peers.open(
                load,
                node.address(load.listener()),
                load == StalledLoad.HTTP2_DOWNLOADS ? 3 : load.multiplexed() ? 1 : load.fillsSockets() ? 600 : 80);
        Await.until("the load is measured", () -> usedBytes() > 1.1 * BUDGET_BYTES);
        reloadWithBudget("1MiB");
        awaitShed(load.shedKind());
        assertThat(node.exchange(REQUEST).text()).isEqualTo("ok");
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUEST_HEADS", "HTTP2_HEADS"})
    void shedsWhileTheLoadArrives(StalledLoad load) throws Exception {
        reloadWithBudget("1MiB");
        peers.open(load, node.web(), load.multiplexed() ? 2 : 50);
        awaitShed(load.shedKind());
        assertThat(node.exchange(REQUEST).text()).isEqualTo("ok");
    }

    @Test
    void evictsUdpFlows() throws Exception {
        reloadWithBudget("1MiB");
        for (int round = 0; round < 100 && shed("flow") == 0; round++) {
            peers.openFlows(node.address("flows"), 100);
            assertThat(node.exchange(REQUEST).text()).isEqualTo("ok");
        }
        awaitShed("flow");
    }

    @Test
    void sendsServiceUnavailableForTheOldestHeadAndKeepsHealthyConnections() throws Exception {
        try (RawClient idle = node.connect();
                RawClient tunnel = node.connect();
                RawClient oldest = node.connect()) {
            assertThat(idle.exchange(REQUEST).status()).isEqualTo(200);
            tunnel.send("GET /echo HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: bulk\r\n\r\n");
            assertThat(tunnel.response().status()).isEqualTo(101);
            oldest.sendSeen("GET /ok HTTP/1.1\r\nHost: a\r\n" + LARGE_HEADER);
            overload();

            WireResponse refusal = oldest.response();
            assertThat(refusal.status()).isEqualTo(503);
            assertThat(refusal.closes()).isTrue();
            assertThat(idle.exchange(REQUEST).status()).isEqualTo(200);
            assertThat(tunnel.send("ping").readExactly(4)).asString().isEqualTo("ping");
        }
        peers.disconnect();
        Await.until("the memory is free again", () -> usedBytes() < BUDGET_BYTES / 4.0);
    }

    /** Opens unfinished heads, and lowers the budget below what they hold. */
    private void overload() throws Exception {
        peers.open(StalledLoad.REQUEST_HEADS, node.web(), 60);
        Await.until("the heads are held", () -> usedBytes() > 3 * BUDGET_BYTES);
        assertThat(shed("head")).isZero();
        reloadWithBudget("1MiB");
        awaitShed("head");
        assertThat(node.meter("millrace.memory.budget.limit.bytes")).isEqualTo(BUDGET_BYTES);
    }

    @Test
    void resetsAResponseThatOnlyTheCloseWouldEnd() throws Exception {
        List<RawClient> others = new ArrayList<>();
        try (RawClient client = node.connect()) {
            client.sendSeen("GET /begun HTTP/1.0\r\nHost: a\r\n\r\n" + "x".repeat(15_000));
            client.readExactly(100);
            for (int i = 0; i < 100; i++) {
                RawClient other = node.connect();
                others.add(other);
                other.send("GET /begun HTTP/1.0\r\nHost: a\r\n\r\n" + "x".repeat(15_000));
            }
            reloadWithBudget("1MiB");
            assertThat(client.drainTo(OutputStream.nullOutputStream())).isEqualTo(Ending.RESET);
        } finally {
            for (RawClient other : others) {
                other.close();
            }
        }
    }

    @Test
    void sendsServiceUnavailableOnAnHttp2Stream() throws Exception {
        try (Http2Client client = Http2Client.connect(node.web())) {
            for (int stream = 1; stream < 200; stream += 2) {
                client.headers(stream, true, Http2Client.request("GET", "/hold", "x-large", "x".repeat(15_000)));
            }
            Await.until("the streams are held", () -> usedBytes() > 1.5 * BUDGET_BYTES);
            reloadWithBudget("1MiB");
            assertThat(client.answer(1).status()).isEqualTo("503");
        }
    }
}

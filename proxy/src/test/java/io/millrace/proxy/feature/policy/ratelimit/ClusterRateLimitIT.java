package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A rate limit with {@code scope: cluster} on three real nodes. */
@Tag("cluster")
final class ClusterRateLimitIT {
    private static final int RATE = 30;
    private static final int TICKS_PER_SECOND = 100;
    private static final List<String> CLIENTS = List.of("even", "one-node", "moving");

    private final List<String> peers = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<RawClient> clients = new ArrayList<>();

    @AutoClose("shutdownNow")
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    private Config config(int node, String slowScope) {
        String text = """
                node: { name: lb-%d, workers: 1 }
                cluster: { bind: %s, peers: %s }
                listeners:
                  - name: api
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { path: /slow }, respond: { status: 204 }, rate-limit: { by: { header: X-Key }, rate: 2/h, scope: %s } }
                      - { respond: { status: 204 }, rate-limit: { by: { header: X-Key }, rate: %d/s, scope: cluster } }
                """.formatted(node, peers.get(node), peers, slowScope, RATE);
        return ConfigReaderTest.valid(text);
    }

    @BeforeEach
    void start() throws Exception {
        for (int node = 0; node < 3; node++) {
            peers.add("127.0.0.1:" + ReservedPort.next());
        }
        for (int node = 0; node < 3; node++) {
            nodes.add(Node.start(config(node, "node")));
        }
        for (Node node : nodes) {
            clients.add(RawClient.connect(node.addresses("api").get(0)));
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        nodes.forEach(node -> node.stop(Duration.ZERO));
    }

    private boolean admits(int node, String path, String key) throws IOException {
        int status = clients.get(node)
                .exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\nX-Key: " + key + "\r\n\r\n")
                .status();
        assertThat(status).isIn(204, 429);
        return status == 204;
    }

    /** Sends each client's requests at over three times the rate. Returns how many were admitted, for each second. */
    private Map<String, Double> offer(int seconds) throws Exception {
        Semaphore ticks = new Semaphore(0);
        Future<?> ticking =
                timer.scheduleAtFixedRate(ticks::release, 0, 1000 / TICKS_PER_SECOND, TimeUnit.MILLISECONDS);
        Map<String, Double> admitted = new TreeMap<>();
        long startNanos = System.nanoTime();
        for (int tick = 0; tick < seconds * TICKS_PER_SECOND; tick++) {
            ticks.acquire();
            int[] targets = {tick % 3, 0, tick / 70 % 3};
            for (int client = 0; client < targets.length; client++) {
                String key = CLIENTS.get(client);
                admitted.merge(key, admits(targets[client], "/", key) ? 1.0 : 0.0, Double::sum);
            }
        }
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        ticking.cancel(false);
        admitted.replaceAll((key, count) -> count / elapsedSeconds);
        return admitted;
    }

    @Test
    void threeNodesAdmitOneRateAndAReloadSharesAnotherLimit() throws Exception {
        // Uses up the bursts.
        offer(3);

        Map<String, Double> admitted = offer(10);

        System.out.println("admitted each second, with a limit of " + RATE + ": " + admitted);
        assertThat(admitted)
                .allSatisfy((client, rate) -> assertThat(rate).as(client).isBetween(0.9 * RATE, 1.1 * RATE));

        for (int node = 0; node < 3; node++) {
            nodes.get(node).reload(config(node, "cluster"));
        }
        assertThat(List.of(admits(0, "/slow", "a"), admits(0, "/slow", "a"))).containsOnly(true);
        offer(1);
        nodes.get(2).reload(config(2, "cluster"));
        assertThat(List.of(admits(1, "/slow", "a"), admits(2, "/slow", "a"))).containsOnly(false);
        assertThat(admits(2, "/slow", "b")).isTrue();
    }
}

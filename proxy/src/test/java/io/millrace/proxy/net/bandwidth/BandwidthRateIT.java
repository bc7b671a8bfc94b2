package io.millrace.proxy.net.bandwidth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bandwidth groups in real time: their rates as the receivers see them, and the timeouts of throttled connections. */
class BandwidthRateIT {
    private static final Duration WINDOW = Duration.ofSeconds(3);
    private static final String BODY = "x".repeat(40_000);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    private Path folder;

    private long connectedNanos;

    /** One group with one listener, and the bytes that have arrived through it. */
    private record Load(String name, long bitsPerSecond, int connections, boolean upload, LongAdder arrived) {
        Load(String name, long bitsPerSecond, int connections, boolean upload) {
            this(name, bitsPerSecond, connections, upload, new LongAdder());
        }
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
        threads.shutdownNow();
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.add(0, resource);
        return resource;
    }

    /** Sends or counts until the connection ends. Small kernel buffers keep the start short. */
    private static void transfer(Socket socket, boolean sends, LongAdder arrived) {
        byte[] buffer = new byte[64 * 1024];
        try {
            socket.setSendBufferSize(buffer.length);
            socket.setSoTimeout(0);
            OutputStream out = socket.getOutputStream();
            if (sends) {
                while (true) {
                    out.write(buffer);
                }
            }
            InputStream in = socket.getInputStream();
            for (int bytes = in.read(buffer); bytes >= 0; bytes = in.read(buffer)) {
                arrived.add(bytes);
            }
        } catch (IOException closed) {
            // The end of the test.
        }
    }

    /** Starts a node with six groups, and connections that use all of each group's rate. */
    private List<Load> startLoads() throws Exception {
        List<Load> loads = List.of(
                new Load("slow-one", 200_000, 1, false),
                new Load("slow-many", 1_000_000, 100, false),
                new Load("fast-one", 200_000_000, 1, false),
                new Load("fast-many", 200_000_000, 100, false),
                new Load("up-one", 50_000_000, 1, true),
                new Load("up-many", 2_000_000, 100, true));
        StringBuilder groups = new StringBuilder("bandwidth-groups:\n");
        StringBuilder listeners = new StringBuilder("listeners:\n");
        StringBuilder pools = new StringBuilder("pools:\n");
        for (Load load : loads) {
            RecordingBackend backend = open(RecordingBackend.start(
                    connection -> transfer(connection.socket(), !load.upload(), load.arrived())));
            groups.append("- { name: %s, rate: %dbit }\n".formatted(load.name(), load.bitsPerSecond()));
            listeners.append("- { name: %1$s, bind: 127.0.0.1:0, protocol: tcp, pool: %1$s, bandwidth-group: %1$s }\n"
                    .formatted(load.name()));
            pools.append("- { name: %s, endpoints: %s }\n".formatted(load.name(), backend.address()));
        }
        TestNode node =
                open(TestNode.start(groups.append(listeners).append(pools).toString()));
        connectedNanos = System.nanoTime();
        for (Load load : loads) {
            InetSocketAddress address = node.address(load.name());
            for (int i = 0; i < load.connections(); i++) {
                Socket socket = open(new Socket(address.getAddress(), address.getPort()));
                threads.execute(() -> transfer(socket, load.upload(), load.arrived()));
            }
        }
        return loads;
    }

    private static void awaitBytesOf(int seconds, List<Load> loads) {
        Await.until(
                Duration.ofMinutes(1),
                () -> "the bytes of " + seconds + " s in each of " + loads,
                () -> loads.stream().allMatch(load -> load.arrived().sum() > seconds * load.bitsPerSecond() / 8));
    }

    /** A busy machine can only lower a rate. {@link ShaperTest} checks that a group reaches its rate. */
    @Test
    @Tag("traffic")
    void separateGroupsAllMakeProgressAndNoneExceedsItsRate() throws Exception {
        List<Load> loads = startLoads();
        awaitBytesOf(2, loads);

        for (Load load : loads) {
            double bits = 8.0 * load.arrived().sum();
            double seconds = (System.nanoTime() - connectedNanos) / 1e9;
            assertThat(bits / seconds).as(load.name()).isLessThanOrEqualTo(1.1 * load.bitsPerSecond());
        }
    }

    @Test
    @Tag("benchmarks")
    void reportsTheRateOfEachGroup() throws Exception {
        List<Load> loads = startLoads();
        awaitBytesOf(1, loads);

        long beganNanos = System.nanoTime();
        long[] before = arrived(loads);
        Await.until("the end of the window", () -> System.nanoTime() - beganNanos > WINDOW.toNanos());
        long[] after = arrived(loads);
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        for (int i = 0; i < loads.size(); i++) {
            Load load = loads.get(i);
            double percent = 100 * 8 * (after[i] - before[i]) / seconds / load.bitsPerSecond();
            System.out.printf("bandwidth group %s: %.1f %% of %d bit/s%n", load.name(), percent, load.bitsPerSecond());
            assertThat(percent).as(load.name()).isPositive();
        }
    }

    private static long[] arrived(List<Load> loads) {
        return loads.stream().mapToLong(load -> load.arrived().sum()).toArray();
    }

    /** Each transfer takes longer than the timeouts, and stays far below the minimum body rate. */
    @Test
    @Tag("traffic")
    void waitingForTheGroupIsNoTimeout() throws Exception {
        Files.writeString(folder.resolve("file"), BODY);
        RecordingBackend http = open(RecordingBackend.start(BackendScript.http(request -> Answers.ok(BODY))));
        RecordingBackend tcp = open(RecordingBackend.start(connection -> {
            connection.send(BODY);
            connection.ending();
        }));
        TestNode node = open(TestNode.start("""
                bandwidth-groups: [ { name: slow, rate: 200kbit } ]
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    bandwidth-group: slow
                    http2: { enabled: true }
                    timeouts: { request-head: 2s, request-body: 2s, client-idle: 2s }
                    limits: { min-body-rate: 1MiB }
                    routes: [ { match: { path: /file }, static: { root: %s } }, { pool: http } ]
                  - { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: tcp, bandwidth-group: slow }
                pools:
                  - { name: http, endpoints: %s, timeouts: { stream-idle: 2s } }
                  - { name: tcp, endpoints: %s, timeouts: { stream-idle: 2s } }
                """.formatted(folder, http.address(), tcp.address())));
        List<Callable<String>> transfers = List.of(
                () -> node.exchange("GET /file HTTP/1.1\r\nHost: a\r\n\r\n").text(),
                () -> node.exchange("GET / HTTP/1.1\r\nHost: a\r\nCookie: " + BODY + "\r\n\r\n")
                        .text(),
                () -> node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 40000\r\n\r\n" + BODY)
                        .text(),
                () -> {
                    try (Http2Client client = Http2Client.connect(node.web())) {
                        client.headers(1, false, Http2Client.request("POST", "/"));
                        client.data(1, false, BODY.substring(0, 16_000)).data(1, true, BODY.substring(0, 16_000));
                        return client.answer(1).body();
                    }
                },
                () -> {
                    try (RawClient client = RawClient.connect(node.address("db"))) {
                        return "x".repeat(client.readExactly(BODY.length()).length);
                    }
                });
        try (RawClient silent = node.connect()) {
            for (Future<String> transfer : threads.invokeAll(transfers)) {
                assertThat(transfer.get()).isEqualTo(BODY);
            }
            assertThat(silent.ending())
                    .as("the timeouts still end a silent client")
                    .isNotNull();
        }
    }
}

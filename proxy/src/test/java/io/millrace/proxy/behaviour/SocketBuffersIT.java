package io.millrace.proxy.behaviour;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Paused downloads with the kernel's default buffers, measured with {@code ss}. */
@Timeout(90)
@ExtendWith(CleanState.class)
@Tag("lab")
@NotOn(value = Transport.NIO, because = "NIO has no such socket options")
final class SocketBuffersIT {

    private static final int MIB = 1 << 20;
    private static final Pattern QUEUES = Pattern.compile("[(,][rw](\\d+)");

    private final List<RawClient> clients = new ArrayList<>();
    private final List<Integer> upstreamPorts = new CopyOnWriteArrayList<>();

    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AutoClose
    private final ServerSocket backend = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());

    @AutoClose
    private TestNode node;

    SocketBuffersIT() throws IOException {}

    private void start(String protocol, String budget, int downloads) throws Exception {
        node = TestNode.startWithBudget(budget, """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: %s, pool: app } ]
                pools: [ { name: app, endpoints: [ "127.0.0.1:%d" ], limits: { per-endpoint: %d, queue-timeout: 1m } } ]
                """.formatted(protocol, backend.getLocalPort(), downloads));
        for (int i = 0; i < downloads; i++) {
            threads.execute(this::serveEndlessly);
            RawClient client = RawClient.connect(node.web(), 128 * 1024);
            clients.add(client);
            client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n").readExactly(2 * MIB);
        }
    }

    private void serveEndlessly() {
        try (Socket socket = backend.accept()) {
            upstreamPorts.add(socket.getPort());
            socket.setSendBufferSize(128 * 1024);
            socket.getInputStream().skipNBytes(1);
            socket.getOutputStream().write("HTTP/1.1 200 OK\r\nContent-Length: 999999999999\r\n\r\n".getBytes(UTF_8));
            byte[] piece = new byte[128 * 1024];
            while (!backend.isClosed()) {
                socket.getOutputStream().write(piece);
            }
        } catch (IOException ignored) {
            // The download has ended.
        }
    }

    @AfterEach
    void releasesWhatItCounted() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        Await.until("no buffer is counted", () -> node == null || reportedBytes() == 0);
    }

    private double reportedBytes() {
        return node.meter("millrace.memory.socket.buffers.bytes");
    }

    private long kernelBytes() throws IOException {
        return kernelBytes("");
    }

    private long kernelBytes(String filter) throws IOException {
        String sockets =
                "( sport = :%d or dport = :%d ) %s".formatted(node.web().getPort(), backend.getLocalPort(), filter);
        try (InputStream in = new ProcessBuilder("ss", "-tmnH", sockets).start().getInputStream()) {
            return QUEUES.matcher(new String(in.readAllBytes(), UTF_8))
                    .results()
                    .mapToLong(queue -> Long.parseLong(queue.group(1)))
                    .sum();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void twentyPausedDownloadsFitTheBudgetAndResume(String protocol) throws Exception {
        start(protocol, "32MiB", 20);
        Await.until("the buffers are measured", () -> reportedBytes() > 3 * MIB);

        assertThat(kernelBytes()).isBetween(2L * MIB, 32L * MIB);
        for (RawClient client : clients) {
            assertThat(client.readExactly(4 * MIB)).hasSize(4 * MIB);
        }
        assertThat(kernelBytes()).isLessThan(32L * MIB);
    }

    @Test
    void aRelayIsNotIdleWhileItsClientDrainsALongSendQueue() throws Exception {
        node = TestNode.startWithBudget("512MiB", """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: app } ]
                pools: [ { name: app, endpoints: [ "127.0.0.1:%d" ], timeouts: { stream-idle: 2s } } ]
                """.formatted(backend.getLocalPort()));
        threads.execute(this::serveEndlessly);
        RawClient client = RawClient.connect(node.web(), 64 * 1024);
        clients.add(client);
        client.send("x").readExactly(32 * MIB);

        for (int i = 0; i < 60; i++) {
            client.readExactly(16 * 1024);
            Thread.sleep(50); // The pace of a slow client.
        }

        assertThat(client.readExactly(8 * MIB)).hasSize(8 * MIB);
    }

    @Test
    void countsWhatArrivesAfterReadingHasPaused() throws Exception {
        start("tcp", "32MiB", 1);
        for (int i = 0; i < 60; i++) {
            RawClient queued = node.connect();
            clients.add(queued);
            queued.sendSeen("x".repeat(20_000));
        }
        for (RawClient queued : clients.subList(1, clients.size())) {
            queued.send(new byte[60_000]);
        }

        Await.until("the queued clients' buffers are counted", () -> reportedBytes() > 60 * 60_000);
        node.stop(Duration.ZERO);
    }

    @Test
    @ExpectedLog("memory budget of 8 MiB reached")
    void closesMovingDownloadsBeyondAThirdOfTheContainer() throws Exception {
        start("http", "8MiB", 100);
        node.node().context().workers().memory().sockets().containerBytes(12 * MIB);
        List<RawClient> moving = new ArrayList<>(clients);

        Await.until(Duration.ofSeconds(30), () -> "the buffers fit, with " + reportedBytes(), () -> {
            moving.removeIf(client -> !readsMore(client));
            return moving.size() < clients.size() && reportedBytes() <= (4 + 8) * MIB;
        });

        assertThat(moving).anyMatch(SocketBuffersIT::readsMore);
    }

    private static boolean readsMore(RawClient client) {
        try {
            return client.readExactly(32 * 1024).length > 0;
        } catch (IOException closed) {
            return false;
        }
    }

    @Test
    @ExpectedLog("memory budget of 8 MiB reached")
    void closesPausedDownloadsBeyondTheBudgetAndKeepsOneThatMoves() throws Exception {
        start("http", "8MiB", 60);
        RawClient moving = clients.get(0);
        // Its receive buffer lies beside the budget, and one step of the kernel's tuning can take it beyond 2 MiB.
        String allOthers = "and sport != :" + upstreamPorts.get(0);
        assertThat(kernelBytes(allOthers)).isPositive();

        Await.until(Duration.ofSeconds(60), () -> "the buffers fit, with " + reportedBytes(), () -> {
            try {
                moving.readExactly(16 * 1024);
                return node.meter("millrace.memory.shed", "kind", "request") > 0 && kernelBytes(allOthers) <= 8 * MIB;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        assertThat(moving.readExactly(8 * MIB)).hasSize(8 * MIB);
    }
}

package io.millrace.proxy.node;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Counts the pauses of a real worker while many clients send single bytes.
 *
 * <p>The bytes lengthen a header that never ends. That makes an event cheap enough for a slow machine to
 * reach the rate at which batching starts.
 */
@ExtendWith(CleanState.class)
class BatchEventsIT {
    private static final String SITE = """
        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web, timeouts: { request-head: 5m } } ]
        pools: [ { name: web, endpoints: [ "%s" ] } ]
        """;
    private static final int CLIENTS = 400;
    private static final int BYTES_PER_BURST = 50;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final List<SocketChannel> clients = new ArrayList<>();

    @AfterEach
    void closeClients() throws IOException {
        for (SocketChannel client : clients) {
            client.close();
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll workers batch events")
    void aBusyWorkerPausesOnlyWhileTheFileAsksForIt() throws Exception {
        try (FullBacklog backend = new FullBacklog();
                TestNode running = TestNode.start(1, SITE.formatted(backend.address()))) {
            for (int i = 0; i < CLIENTS; i++) {
                SocketChannel client = SocketChannel.open(running.web());
                clients.add(client);
                client.write(US_ASCII.encode("GET / HTTP/1.1\r\nHost: a\r\nX-Long: "));
                client.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            }
            Node node = running.node();
            long worker = node.workers()
                    .all()
                    .get(0)
                    .loop()
                    .submit(() -> Thread.currentThread().threadId())
                    .get();
            String on = "node: { name: test, workers: 1, transport: %s, batch-events: true }\n%s"
                    .formatted(TestTransport.name(), SITE.formatted(backend.address()));
            node.reload(((ConfigReader.Valid) ConfigReader.read("test.yaml", on)).config());
            Await.until(PATIENCE, () -> "the worker pauses", () -> pausesDuringBursts(worker, 1) >= 20);

            node.reload(TestNode.config(1, SITE.formatted(backend.address())));
            Await.until(PATIENCE, () -> "the worker stops pausing", () -> pausesDuringBursts(worker, 3) == 0);
        }
    }

    /** The JVM counts a pause as a wait of the thread. It does not count the time in {@code epoll_wait}. */
    private long pausesDuringBursts(long thread, int bursts) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long before = threads.getThreadInfo(thread).getWaitedCount();
        ByteBuffer oneByte = ByteBuffer.allocateDirect(1).put((byte) 'a');
        try {
            for (int i = 0; i < bursts * BYTES_PER_BURST * CLIENTS; i++) {
                clients.get(i % CLIENTS).write(oneByte.clear());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return threads.getThreadInfo(thread).getWaitedCount() - before;
    }
}

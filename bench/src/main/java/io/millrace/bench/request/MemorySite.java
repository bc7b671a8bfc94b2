package io.millrace.bench.request;

import io.millrace.bench.compare.fixture.ServerCertificate;
import io.millrace.bench.load.Kind;
import io.millrace.bench.load.Tls;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.listener.Listener;
import io.netty.buffer.ByteBuf;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/** A running node with one worker, between clients and backends in memory. It has no health checks, and its access log is discarded. */
@NullMarked
public final class MemorySite implements AutoCloseable {

    /** The requests of one {@link #run}. */
    public static final int BATCH = 512;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** Gives a connection to a listener. */
    public interface Acceptor {
        void accept(Listener listener, Worker worker, TcpSocket socket);
    }

    private final List<MemoryClient> clients = new ArrayList<>();
    private final Path directory = Files.createTempDirectory("millrace-request");
    private final Node node;
    private final Worker worker;
    private final Listener listener;
    private final ByteBuf receiveBuffer;
    private final MemoryBackend backend;
    private final int rounds;
    private final long[] threads;
    private long requests;
    private long cpuNanos;

    public MemorySite(Workload workload, Acceptor acceptor) throws Exception {
        Random random = new Random(1);
        node = Node.start(config(workload));
        worker = node.context().workers().all().get(0);
        listener = node.inForce().listeners().get(0).listener();
        receiveBuffer = worker.allocator().directBuffer(64 * 1024);
        backend = new MemoryBackend(random);
        rounds = BATCH / workload.connections() / workload.streams();
        SslContext tls = Tls.context(workload.http2 ? Kind.HTTP2 : Kind.HTTP1);
        for (int i = 0; i < workload.connections(); i++) {
            clients.add(new MemoryClient(worker, receiveBuffer, new RequestScript(workload, random)));
        }
        for (MemoryClient client : clients) {
            onWorker(() -> acceptor.accept(listener, worker, client.socket));
            if (workload.tls) {
                client.startTls(worker, tls.newEngine(worker.allocator()));
            }
        }
        onWorker(() ->
                backend.connect(worker, receiveBuffer, node.inForce().pools().get(0)));
        threads = Arrays.stream(THREADS.dumpAllThreads(false, false, 0))
                .filter(thread -> thread.getThreadName().matches("worker-.*|access-log .*|millrace-tally"))
                .mapToLong(ThreadInfo::getThreadId)
                .toArray();
    }

    private Config config(Workload workload) {
        ServerCertificate.write(directory);
        String text = """
                node: { workers: 1 }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: %s
                    %s
                    access-log: { to: /dev/null }
                    forwarded: { host: false, request-id: false }
                    pool: backend
                pools:
                  - name: backend
                    idle-connections: { max: 128, age: 1h }
                    zones: [ { name: here, endpoints: %s } ]
                """.formatted(
                        workload.tls ? "https" : "http",
                        workload.tls ? "tls: { certificates: [ { certificate: server.pem, key: server.key } ] }" : "",
                        IntStream.rangeClosed(1, 8)
                                .mapToObj(i -> "127.0.0." + i + ":9401")
                                .toList());
        ConfigReader.Result result =
                ConfigReader.read(directory.resolve("millrace.yaml").toString(), text);
        if (result instanceof ConfigReader.Valid valid) {
            return valid.config();
        }
        throw new IllegalStateException(result.toString());
    }

    /** Encodes and encrypts the requests of the next {@link #run}. */
    public void prepare() throws SSLException {
        for (int round = 0; round < rounds; round++) {
            for (MemoryClient client : clients) {
                client.prepare();
            }
        }
    }

    /** Passes the prepared requests and their responses through the node. Returns the CPU time of its threads since the last run. */
    public long run() {
        for (int round = 0; round < rounds; round++) {
            onWorker(() -> {
                clients.forEach(MemoryClient::send);
                backend.respond();
            });
        }
        requests += BATCH;
        // HTTP/2 flushes in tasks of its own, which this one follows.
        onWorker(this::verify);
        long before = cpuNanos;
        cpuNanos = Arrays.stream(threads).map(THREADS::getThreadCpuTime).sum();
        return cpuNanos - before;
    }

    private void verify() {
        long served = listener.outcomes().count(Outcome.SERVED);
        long bytes = clients.stream().mapToLong(MemoryClient::receivedBytes).sum();
        if (served != requests || bytes < requests * MemoryBackend.BODY_BYTES) {
            throw new IllegalStateException(
                    served + " of " + requests + " requests were served, with " + bytes + " bytes");
        }
    }

    private void onWorker(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    @Override
    public void close() throws IOException {
        onWorker(() -> clients.forEach(client -> client.socket.close()));
        node.stop(Duration.ZERO);
        receiveBuffer.release();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}

package io.millrace.proxy.lab.overload;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.proxy.lab.overload.Period.Result;
import io.millrace.proxy.testing.Pace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Clients that arrive as a Poisson process, whatever the responses do. Each sends one request and waits a while. */
final class Clients implements AutoCloseable {
    static final long SEED = Long.getLong("millrace.test.seed", 1);

    private final Random random = new Random(SEED);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Duration patience;
    private final List<InetSocketAddress> nodes;

    Clients(Duration patience, InetSocketAddress... nodes) {
        this.patience = patience;
        this.nodes = List.of(nodes);
    }

    /** Sends requests for random targets to random nodes. Returns when the time is over, before the last responses. */
    Period send(int perSecond, int seconds, List<String> targets) {
        AtomicInteger turn = new AtomicInteger();
        return new Period(seconds, arrive(perSecond, seconds, () -> {
            String target = targets.get(turn.getAndIncrement() % targets.size());
            InetSocketAddress node = nodes.get(random.nextInt(nodes.size()));
            return CompletableFuture.supplyAsync(() -> request(node, target), threads);
        }));
    }

    /** The same for any blocking call. */
    <T> List<CompletableFuture<T>> call(int perSecond, int seconds, Supplier<T> call) {
        return arrive(perSecond, seconds, () -> CompletableFuture.supplyAsync(call, threads));
    }

    private <T> List<T> arrive(int perSecond, int seconds, Supplier<T> client) {
        List<T> results = new ArrayList<>();
        long startNanos = System.nanoTime();
        long lengthNanos = Duration.ofSeconds(seconds).toNanos();
        // Given their number, Poisson arrivals are uniform. This way, even a short period has the stated rate.
        long[] offsets = random.longs((long) perSecond * seconds, 0, lengthNanos)
                .sorted()
                .toArray();
        for (long offsetNanos : offsets) {
            pauseUntil(startNanos + offsetNanos);
            results.add(client.get());
        }
        pauseUntil(startNanos + lengthNanos);
        return results;
    }

    private static void pauseUntil(long nanos) {
        Pace.pause(Duration.ofNanos(nanos - System.nanoTime()));
    }

    Result request(InetSocketAddress node, String target) {
        long startNanos = System.nanoTime();
        String response;
        try (Socket socket = new Socket()) {
            socket.connect(node, (int) patience.toMillis());
            socket.setSoTimeout((int) patience.toMillis());
            socket.getOutputStream()
                    .write(("GET " + target + " HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\r\n")
                            .getBytes(US_ASCII));
            response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
        } catch (IOException unanswered) {
            response = "";
        }
        long millis = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
        return new Result(target, millis <= patience.toMillis() ? response : "", millis);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}

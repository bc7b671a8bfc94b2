package io.millrace.proxy.feature.clients;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.tap.ClientCounter;
import io.millrace.proxy.traffic.tap.ClientTable;
import io.millrace.proxy.traffic.tap.ClientTraffic.Order;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The counts that run on this node, whichever node has asked for them.
 *
 * <p>Threading: any thread but a worker. Limits: {@value #MAX_COUNTS} counts, and each ends by itself.
 */
@NullMarked
final class NodeCounts {

    static final int MAX_COUNTS = 4;
    static final String BUSY = MAX_COUNTS + " other counts of clients are running; try again later";

    private static final Logger LOG = LoggerFactory.getLogger(NodeCounts.class);

    /** With IPv6 addresses and large figures, these fill most of a message. */
    private static final int MAX_SENT = 300;

    /** Of each worker, so that many workers are added up within the time for a reply. */
    private static final int MAX_MERGED = 2048;

    private static final long WORKER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** @param expiryMillis when the count is dropped, in case the node that asks is gone */
    record Start(long id, Order by, long expiryMillis, String caller) {}

    record Finish(long id) {}

    /** The problem is null on success. Only the reply to a {@link Finish} has clients. */
    record Reply(ClientTable.@Nullable Top top, @Nullable String problem) {}

    private record Count(Order by, Map<Worker, ClientTable> tables, Future<?> expiry) {}

    private final Supplier<Workers> workers;
    private final ScheduledExecutorService timer;
    private final Map<Long, Count> running = new HashMap<>();

    NodeCounts(Supplier<Workers> workers, ScheduledExecutorService timer) {
        this.workers = workers;
        this.timer = timer;
    }

    synchronized int size() {
        return running.size();
    }

    synchronized Reply start(Start query) {
        if (running.size() >= MAX_COUNTS) {
            return new Reply(null, BUSY);
        }
        Map<Worker, ClientTable> tables = workers.get().all().stream()
                .collect(Collectors.toMap(Function.identity(), worker -> new ClientTable(query.by())));
        Future<?> expiry =
                timer.schedule(() -> finish(new Finish(query.id())), query.expiryMillis(), TimeUnit.MILLISECONDS);
        running.put(query.id(), new Count(query.by(), tables, expiry));
        tables.forEach((worker, table) -> worker.tryExecute(() -> ClientCounter.start(worker, table)));
        LOG.info("admin: count of clients, by {}", query.caller());
        return new Reply(null, null);
    }

    private synchronized @Nullable Count remove(long id) {
        return running.remove(id);
    }

    Reply finish(Finish query) {
        Count count = remove(query.id());
        if (count == null) {
            return new Reply(null, "its count has ended early, as in a restart or an upgrade");
        }
        count.expiry().cancel(false);
        CompletableFuture<?>[] finishing = count.tables().entrySet().stream()
                .map(each -> CompletableFuture.completedFuture(each.getValue())
                        .thenComposeAsync(table -> ClientCounter.finish(each.getKey(), table), each.getKey()::execute))
                .toArray(CompletableFuture<?>[]::new);
        boolean inTime = CompletableFuture.allOf(finishing)
                .thenApply(_ -> true)
                .completeOnTimeout(false, WORKER_WAIT_NANOS, TimeUnit.NANOSECONDS)
                .join();
        if (!inTime) {
            return new Reply(null, "a worker is too busy to report");
        }
        ClientTable sum = new ClientTable(count.by());
        count.tables().values().forEach(table -> sum.merge(table.top(MAX_MERGED)));
        return new Reply(sum.top(MAX_SENT), null);
    }
}

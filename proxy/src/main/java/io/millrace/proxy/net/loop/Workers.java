package io.millrace.proxy.net.loop;

import io.millrace.proxy.stats.tally.Ledger;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The fixed set of workers of a node. Threading: any thread. */
public final class Workers implements AutoCloseable {

    /** How late a tally may be, and how long the last reports are waited for. */
    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The longest pause between two rounds without traffic. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final PromptLoops loops;
    private final List<Worker> workers;
    private final Ledger ledger;
    private final Rounds adding;
    private final MemoryBudget memory = new MemoryBudget();
    private final CompletableFuture<Void> contended = new CompletableFuture<>();

    /**
     * Starts event loops.
     *
     * @param seed feeds their random generators
     * @param idleUpstreams idle upstream connections that all workers together may keep
     */
    public Workers(int count, Transport transport, long seed, int idleUpstreams) {
        SplittableRandom seeds = new SplittableRandom(seed);
        adding = new Rounds("millrace-tally", LATE_NANOS, IDLE_NANOS, this::addUp);
        ledger = new Ledger(count, adding::wake);
        loops = new PromptLoops(count, "worker", transport);
        List<Worker> started = new ArrayList<>(count);
        for (int index = 0; index < count; index++) {
            started.add(new Worker(
                    index,
                    loops.next(),
                    transport,
                    seeds.nextLong(),
                    idleUpstreams / count,
                    ledger.reports(index),
                    memory,
                    NanoClock::now));
        }
        workers = List.copyOf(started);
        adding.start();
    }

    private boolean addUp() {
        return ledger.addUp(NanoClock.now());
    }

    /** Where what workers report is added up. */
    public Ledger ledger() {
        return ledger;
    }

    /** The memory budget that all workers share. It has no limit until one is set. */
    public MemoryBudget memory() {
        return memory;
    }

    public List<Worker> all() {
        return workers;
    }

    /** Completes when a long task has first had to wait much for the workers; see {@link Pacer}. */
    public CompletableFuture<Void> contended() {
        return contended;
    }

    public int count() {
        return workers.size();
    }

    /** Runs {@code task} on every worker and waits until all have. Errors: the first failure, as it was thrown. */
    public void onEach(Consumer<Worker> task) {
        List<Future<?>> running = new ArrayList<>(workers.size());
        for (Worker worker : workers) {
            running.add(worker.submit(() -> task.accept(worker)));
        }
        for (Future<?> each : running) {
            each.syncUninterruptibly();
        }
    }

    /**
     * The first {@code most} of the {@code wanted} client connections in an order, those of all workers together.
     *
     * <p>Threading: any thread but a worker. Limits: a worker that stands still for a second is left out; see {@link ConnectionSearch} for
     * what it takes.
     */
    public List<ConnectionStatus> connections(ConnectionOrder order, int most, Predicate<DownstreamConnection> wanted) {
        List<ConnectionSearch> searches = workers.stream()
                .map(worker -> ConnectionSearch.begin(worker, order, most, wanted))
                .toList();
        return searches.stream()
                .map(ConnectionSearch::awaitOrNull)
                .filter(Objects::nonNull)
                .flatMap(List::stream)
                .sorted(order.comparator())
                .limit(most)
                .toList();
    }

    /** Whether a client connection that began before {@code nanos} is still open. Threading: any thread but a worker. */
    public boolean hasConnectionsOlderThan(long nanos) {
        return workers.stream()
                .anyMatch(worker -> worker.loop()
                        .submit(() -> worker.connections().hasOlderThan(nanos))
                        .syncUninterruptibly()
                        .getNow());
    }

    /** Has a loop look out for workers that stand still, for as long as it runs; one that no worker's work keeps waiting. */
    public void watchFrom(EventLoop watching) {
        for (Worker worker : workers) {
            watching.scheduleWithFixedDelay(
                    worker.newWatch(), StallWatch.LOOK_SECONDS, StallWatch.LOOK_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Ends the loops and closes what is still connected. */
    @Override
    public void close() {
        workers.forEach(Worker::stop);
        loops.close();
        adding.end(LATE_NANOS);
        workers.forEach(Worker::free);
    }
}

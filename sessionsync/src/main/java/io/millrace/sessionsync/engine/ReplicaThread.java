package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.gossip.Router;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.ReplicaState;
import io.millrace.sessionsync.replicate.SessionTransfer;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.TableShape;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that writes a node's tables of sessions: it turns the replica every {@value #TURN_MILLIS} ms, and hands it at once what
 * the network brought. While the replica is idle, it sleeps until work arrives or gossip is due.
 *
 * <p>Threading: any thread; event loops use what {@link #replica} gives them for theirs.
 * <br>Time: the steady clock of the machine, and a wall clock that only decides conflicts.
 * <br>Ownership: {@link #close} tells what was not told yet, for {@value #LAST_WORDS_MILLIS} ms at most.
 * <br>Errors: one of this program ends a frame or a turn, is counted, and told once a minute at most.
 */
public final class ReplicaThread implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaThread.class);

    private static final long TURN_MILLIS = 5;
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(TURN_MILLIS);

    /** The precision of an idle replica's timers. */
    private static final long IDLE_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long LAST_WORDS_MILLIS = 500;
    private static final long MOST_SECONDS = 30;

    private final Replica replica;
    private final Router routerOrNull;
    private final Mailbox mailbox;
    private final EngineCounters counters;
    private final LongSupplier wallMillis;
    private final Orders orders;
    private final Thread thread = new Thread(this::run, "millrace-sessions");
    private final CountDownLatch ready = new CountDownLatch(1);
    private volatile boolean closing;
    private final OnceAMinute tellFailure = new OnceAMinute();
    private final OnceAMinute tellClocks = new OnceAMinute();
    private long entriesAhead;

    ReplicaThread(Replica replica, Mailbox mailbox, EngineCounters counters, LongSupplier wallMillis) {
        this(replica, null, mailbox, counters, wallMillis);
    }

    /** @param routerOrNull takes what the network brings in place of the replica */
    ReplicaThread(
            Replica replica, Router routerOrNull, Mailbox mailbox, EngineCounters counters, LongSupplier wallMillis) {
        this.replica = replica;
        this.routerOrNull = routerOrNull;
        this.mailbox = mailbox;
        this.counters = counters;
        this.wallMillis = wallMillis;
        this.orders = new Orders(mailbox::wake);
        replica.onWork(mailbox::wake);
        thread.setDaemon(true);
    }

    /** Starts that of a node without a cluster: no other node, no socket, and all else the same. */
    public static ReplicaThread alone(Settings settings) {
        EngineCounters counters = new EngineCounters();
        Mailbox mailbox = new Mailbox(counters);
        mailbox.putView(List.of());
        Replica replica = Replica.alone(settings);
        return new ReplicaThread(replica, mailbox, counters, System::currentTimeMillis).start();
    }

    ReplicaThread start() {
        thread.start();
        return this;
    }

    /** The tables, and the publishers of event loops. */
    public Replica replica() {
        return replica;
    }

    /** How replication stands, as of the last turn. */
    public ReplicaState state() {
        return replica.state();
    }

    /** Says something to all nodes, with the next turn; whether there was room for it. See {@link Replica#say}. */
    public boolean say(int kind, int scope, long subject, long value) {
        return orders.add((to, nowNanos, wall) -> to.say(kind, scope, subject, value, nowNanos, wall));
    }

    /** Voids all sessions of endpoints, on all nodes, with the next turn; whether there was room for it. */
    public boolean forget(Collection<Long> endpoints) {
        List<Long> all = List.copyOf(endpoints);
        return orders.add((to, nowNanos, wall) ->
                all.forEach(endpoint -> to.say(ControlRecord.VOID, 0, endpoint, 0, nowNanos, wall)));
    }

    /**
     * Has these tables from now on, see {@link Replica#tables}; waits until it is so.
     *
     * <p>Errors: {@link EngineException} when there can be no such tables, or the thread does not come to it for {@value #MOST_SECONDS} s;
     * then nothing changes, nor does it later.
     */
    public void tables(List<TableShape> shapes) throws EngineException {
        tables(shapes, TimeUnit.SECONDS.toMillis(MOST_SECONDS));
    }

    void tables(List<TableShape> shapes, long patienceMillis) throws EngineException {
        await((to, nowNanos, wall) -> to.tables(shapes, nowNanos, wall), patienceMillis);
    }

    /** Runs an order on the thread and waits for it. Errors: as {@link #tables(List)}. */
    void await(Orders.Order order) throws EngineException {
        await(order, TimeUnit.SECONDS.toMillis(MOST_SECONDS));
    }

    private void await(Orders.Order order, long patienceMillis) throws EngineException {
        AtomicBoolean begunOrGivenUp = new AtomicBoolean();
        CompletableFuture<Void> done = new CompletableFuture<>();
        boolean taken = !closing
                && orders.add((to, nowNanos, wall) -> {
                    if (begunOrGivenUp.compareAndSet(false, true)) {
                        try {
                            order.on(to, nowNanos, wall);
                            done.complete(null);
                        } catch (RuntimeException e) {
                            done.completeExceptionally(e);
                        }
                    }
                });
        while (!done.isDone()) {
            try {
                done.get(taken ? patienceMillis : 0, TimeUnit.MILLISECONDS);
            } catch (ExecutionException e) {
                throw new EngineException("tables of sessions: " + e.getCause().getMessage(), e);
            } catch (TimeoutException | InterruptedException e) {
                if (begunOrGivenUp.compareAndSet(false, true)) {
                    throw new EngineException("tables of sessions: their thread takes no orders", e);
                }
            }
        }
    }

    /** One step of a transfer. */
    public interface TransferStep<T> {
        T run(SessionTransfer transfer) throws IOException;
    }

    /** Runs a step with the next turn, and waits for it. */
    public <T> T transfer(TransferStep<T> step) throws IOException {
        CompletableFuture<T> done = new CompletableFuture<>();
        boolean taken = orders.add((to, nowNanos, wall) -> {
            try {
                done.complete(step.run(to.transfer(nowNanos, wall)));
            } catch (IOException | RuntimeException e) {
                done.completeExceptionally(e);
            }
        });
        try {
            return done.get(taken && !closing ? MOST_SECONDS : 0, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while copying the sessions", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("cannot copy the sessions: " + e, e);
        }
    }

    /** See {@link Replica#endTransfer}. */
    public void endTransfer() {
        orders.add((to, nowNanos, wall) -> to.endTransfer());
    }

    /** Waits until the tables have what the others have, or that takes too long, see {@link ReplicaState#ready}; whether it is so. */
    public boolean awaitReady(long millis) throws InterruptedException {
        return ready.await(millis, TimeUnit.MILLISECONDS);
    }

    private void run() {
        takeFrames(0, 0);
        while (!closing) {
            boolean wasIdle = replica.idle();
            if (wasIdle) {
                mailbox.forgetWakeUps();
            }
            turn();
            takeFrames(wasIdle && replica.idle() && !closing ? sleepNanos() : 0, TURN_NANOS);
        }
        sayLastWords();
    }

    private long sleepNanos() {
        return routerOrNull == null ? IDLE_TURN_NANOS : Math.min(IDLE_TURN_NANOS, routerOrNull.planSleep());
    }

    /* At least once, and then only until the next turn is due, so that a flood does not keep this node from telling its own. */
    private void takeFrames(long sleepNanos, long turnNanos) {
        try {
            long waitUntilNanos = System.nanoTime() + turnNanos;
            if (sleepNanos > 0) {
                mailbox.sleep(sleepNanos);
            }
            long untilNanos = System.nanoTime() + turnNanos;
            boolean any;
            do {
                any = mailbox.take(
                        routerOrNull == null ? replica : routerOrNull, waitUntilNanos - System.nanoTime(), wallMillis);
            } while (any && untilNanos - System.nanoTime() > 0);
        } catch (InterruptedException hurried) {
            closing = true;
        } catch (RuntimeException e) {
            onFailure(e);
        }
    }

    private void turn() {
        try {
            long now = System.nanoTime();
            if (routerOrNull != null) {
                routerOrNull.turn(now);
            }
            orders.drain(replica, now, wallMillis.getAsLong());
            replica.turn(now, wallMillis.getAsLong());
            if (replica.state().ready()) {
                ready.countDown();
            }
            tellOfClocks(now);
        } catch (RuntimeException e) {
            onFailure(e);
        }
    }

    private void tellOfClocks(long nowNanos) {
        long ahead = replica.state().entriesAhead();
        if (ahead == entriesAhead) {
            return;
        }
        if (replica.state().peers().stream().noneMatch(ReplicaState.PeerState::clockAhead)) {
            // A later warning would blame clocks that are right again.
            entriesAhead = ahead;
        } else if (tellClocks.take(nowNanos)) {
            LOG.warn(
                    "sessions: {} of other nodes were refused, assigned more than an hour ahead of this node's clock (expected: clocks of all nodes set right)",
                    ahead - entriesAhead);
            entriesAhead = ahead;
        }
    }

    private void onFailure(RuntimeException problem) {
        counters.failures.increment();
        if (tellFailure.take(System.nanoTime())) {
            LOG.error("sessions: a turn of their thread failed", problem);
        }
    }

    /** What event loops published until now reaches the others, if they listen. */
    private void sayLastWords() {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LAST_WORDS_MILLIS);
        do {
            turn();
            takeFrames(0, TURN_NANOS);
        } while (System.nanoTime() - endNanos < 0 && state().peers().stream().anyMatch(peer -> peer.lag() > 0));
    }

    @Override
    public void close() {
        closing = true;
        mailbox.wake();
        try {
            thread.join(4 * LAST_WORDS_MILLIS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}

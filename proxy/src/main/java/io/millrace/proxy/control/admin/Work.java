package io.millrace.proxy.control.admin;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.admin.Lane.Task;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.lang.management.ManagementFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What takes time, one thing after the other on a thread of its own. Orders come before questions, and each kind has a {@link Budget}: a flood
 * of questions keeps no order waiting.
 *
 * <p>All who wait with the same question get the same answer, so that many cost little more than one. No answer is older than its question:
 * whoever asks when the work has begun is not among them, since what he has just changed might be missing.
 *
 * <p>Threading: the loop. Limits: each connection has one thing to be done, so that connections bound the queues; and what has waited for
 * 4 s is refused, since whoever asked may have given up, and must not find later that his order was carried out after all.
 * <br>Why: the thread is started at once, so that it has the priority of who makes this, and not that of the loop.
 */
public final class Work implements AutoCloseable {

    /** Less than the 5 s after which the console gives up. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(4);

    static final int PERCENT_FOR_ORDERS = 10;

    /** Enough for the status of a thousand endpoints, which takes some milliseconds, several times a second. */
    static final int PERCENT_FOR_QUESTIONS = 3;

    /** On a node with next to no traffic. Not all of a core, because that may be all of a container's quota. */
    static final int PERCENT_WHEN_IDLE = 50;

    private final EventLoop loop;
    private final LongSupplier clock;
    private final LongSupplier cpuClock;
    private final BooleanSupplier nodeIdle;
    private final ThreadPoolExecutor thread;
    private final Lane orders;
    private final Lane questions;
    private boolean busy;
    private long unpaidNanos;

    /**
     * @param clock tells the time in nanoseconds
     * @param nodeIdle whether the workers have next to nothing to do
     */
    public Work(String threadName, EventLoop loop, LongSupplier clock, BooleanSupplier nodeIdle) {
        this(threadName, loop, clock, Work::processorNanos, nodeIdle);
    }

    /** @param cpuClock returns the CPU time of the calling thread in nanoseconds */
    Work(String threadName, EventLoop loop, LongSupplier clock, LongSupplier cpuClock, BooleanSupplier nodeIdle) {
        this.loop = loop;
        this.clock = clock;
        this.cpuClock = cpuClock;
        this.nodeIdle = nodeIdle;
        orders = new Lane(new Budget(PERCENT_FOR_ORDERS, clock.getAsLong()));
        questions = new Lane(new Budget(PERCENT_FOR_QUESTIONS, clock.getAsLong()));
        thread = new ThreadPoolExecutor(
                1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), OnDemandThread.daemons(threadName));
        thread.prestartCoreThread();
    }

    /** Has an order carried out before all questions, and gives what came of it to {@code then}, on the loop. */
    void order(Supplier<Answer> action, Consumer<Answer> then) {
        orders.add(new Object(), action, then, clock.getAsLong());
        next();
    }

    /**
     * Has a question answered after those before it.
     *
     * @param question equal for those that {@code action} answers alike
     */
    void question(Object question, Supplier<Answer> action, Consumer<Answer> then) {
        questions.add(question, action, then, clock.getAsLong());
        next();
    }

    boolean isNodeIdle() {
        return nodeIdle.getAsBoolean();
    }

    /** Notes time that a response has taken after its task, which the next question pays for. */
    void chargeQuestions(long spentNanos) {
        unpaidNanos += spentNanos;
    }

    /** Why: made when it is needed, since the library that writes it takes longer to load than a node has for its start. */
    private static Answer tooLate() {
        return Answer.of(new Problem(
                HttpResponseStatus.SERVICE_UNAVAILABLE,
                "the admin API is overloaded and did not run this request; try again"));
    }

    private void next() {
        while (!busy && (orders.isReady() || questions.isReady())) {
            Lane lane = orders.isReady() ? orders : questions;
            Task task = lane.next();
            if (clock.getAsLong() - task.sinceNanos() > PATIENCE_NANOS) {
                task.answer(tooLate());
            } else {
                busy = true;
                thread.execute(() -> perform(task, lane));
            }
        }
    }

    private void perform(Task task, Lane lane) {
        long beforeNanos = cpuClock.getAsLong();
        Answer answer = task.action().get();
        long spentNanos = cpuClock.getAsLong() - beforeNanos;
        try {
            loop.execute(() -> finish(task, answer, lane, spentNanos));
        } catch (RejectedExecutionException ignored) {
            // The loop has ended, and with it the connections that waited for this.
        }
    }

    /** Sending is paid for as well, since many may wait for one large answer. */
    private void finish(Task task, Answer answer, Lane lane, long spentNanos) {
        long beforeNanos = cpuClock.getAsLong();
        long earlierNanos = unpaidNanos;
        task.answer(answer);
        long sendingNanos = cpuClock.getAsLong() - beforeNanos;
        busy = false;
        long costNanos = spentNanos + sendingNanos;
        if (lane == questions) {
            costNanos += earlierNanos;
            // What was charged during the answer is part of the sending.
            unpaidNanos = 0;
        }
        if (isNodeIdle()) {
            costNanos = costNanos * (lane == orders ? PERCENT_FOR_ORDERS : PERCENT_FOR_QUESTIONS) / PERCENT_WHEN_IDLE;
        }
        long pauseNanos = lane.spend(costNanos, clock.getAsLong());
        if (pauseNanos > 0) {
            loop.schedule(() -> rested(lane), pauseNanos, TimeUnit.NANOSECONDS);
        }
        next();
    }

    private void rested(Lane lane) {
        lane.rested();
        next();
    }

    /** Why not the time on the clock: who waits for a name server, or for a worker that stands still, costs traffic nothing. */
    private static long processorNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    /** Ends the thread once it has done what it is at. Threading: any. */
    @Override
    public void close() {
        thread.shutdown();
    }
}

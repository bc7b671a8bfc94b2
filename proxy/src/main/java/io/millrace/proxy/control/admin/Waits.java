package io.millrace.proxy.control.admin;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.net.loop.NanoClock;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The admin calls with {@code wait}, which respond once their change has had its effect.
 *
 * <p>Threading: each polls on a thread of its own, so it delays no other call. Limits: {@value #MAX_WAITS} at a time.
 */
@NullMarked
public final class Waits {

    static final int MAX_WAITS = 32;

    private static final int MAX_NAMED = 10;
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** When a wait times out. {@code text} is the duration as the caller wrote it. */
    public record Deadline(String text, long endNanos) {

        /** Null for a call that does not wait. */
        public static @Nullable Deadline of(@Nullable String wait) throws Problem {
            if (wait == null) {
                return null;
            }
            Duration limit = Durations.parseOrNull(wait, "1s", "24h");
            if (limit == null) {
                throw new Problem(HttpResponseStatus.BAD_REQUEST, "wait (expected: a duration 1s..24h such as 2m)");
            }
            return new Deadline(wait, NanoClock.now() + limit.toNanos());
        }
    }

    /** A part of a call that may refuse it. */
    public interface Step<T> {
        T run() throws Problem;
    }

    /**
     * What a call waits for. Both steps run on the wait's thread.
     *
     * @param pending lists what is still missing. A {@link Problem} fails the wait at once
     * @param response runs once nothing is missing
     */
    public record Goal(Step<List<String>> pending, Step<Answer> response) {}

    private final Executor threads = OnDemandThread.sharedPool("millrace-admin-poll", MAX_WAITS, MAX_WAITS);
    private final Semaphore free = new Semaphore(MAX_WAITS);
    private final LongAdder failed = new LongAdder();
    private final BooleanSupplier serving;
    private final Consumer<Change> events;

    /** {@code serving} is false once this process stops or has a successor, and so no longer speaks for the node. */
    public Waits(BooleanSupplier serving, Consumer<Change> events) {
        this.serving = serving;
        this.events = events;
    }

    /**
     * Runs {@code change}, unless too many calls wait, and responds when its goal is reached. A timeout gets 504.
     *
     * @param subject the target, for the event of a failure
     * @param aftermath what a timeout leaves behind, such as "the override stays"
     */
    public Answer await(Deadline deadline, String subject, String aftermath, Step<Goal> change) throws Problem {
        if (!free.tryAcquire()) {
            throw new Problem(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    MAX_WAITS + " other calls are waiting, so nothing has changed; try again later");
        }
        boolean started = false;
        try {
            Wait wait = new Wait(deadline, subject, aftermath, change.run());
            threads.execute(wait::run);
            started = true;
            return new Answer.Waiting(wait.response);
        } finally {
            if (!started) {
                free.release();
            }
        }
    }

    public int waiting() {
        return MAX_WAITS - free.availablePermits();
    }

    public LongAdder failed() {
        return failed;
    }

    private final class Wait {
        private final CompletableFuture<Answer> response = new CompletableFuture<>();
        private final Deadline deadline;
        private final String subject;
        private final String aftermath;
        private final Goal goal;

        Wait(Deadline deadline, String subject, String aftermath, Goal goal) {
            this.deadline = deadline;
            this.subject = subject;
            this.aftermath = aftermath;
            this.goal = goal;
        }

        void run() {
            Answer answer;
            try {
                poll();
                answer = goal.response().run();
            } catch (Problem refused) {
                answer = Answer.of(refused);
            } catch (RuntimeException | Error bug) {
                answer = AdminServer.internalError(bug);
            }
            free.release();
            response.complete(answer);
        }

        private void poll() throws Problem {
            CountDownLatch clientLeft = new CountDownLatch(1);
            var unused = response.thenRun(clientLeft::countDown);
            for (long pauseNanos = FIRST_PAUSE_NANOS; ; pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS)) {
                requireServing();
                List<String> pending = pending();
                requireServing();
                if (response.isDone()) {
                    throw fail(HttpResponseStatus.BAD_REQUEST, "the client has left; " + aftermath);
                }
                if (pending.isEmpty()) {
                    return;
                }
                long leftNanos = deadline.endNanos() - NanoClock.now();
                if (leftNanos <= 0) {
                    throw fail(
                            HttpResponseStatus.GATEWAY_TIMEOUT,
                            "timed out after " + deadline.text() + ": " + join(pending) + "; " + aftermath);
                }
                try {
                    clientLeft.await(Math.min(pauseNanos, leftNanos), TimeUnit.NANOSECONDS);
                } catch (InterruptedException stopped) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        private List<String> pending() throws Problem {
            try {
                return goal.pending().run();
            } catch (Problem hopeless) {
                throw fail(hopeless.status(), String.valueOf(hopeless.getMessage()));
            }
        }

        private void requireServing() throws Problem {
            if (!serving.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                throw new Problem(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "the node is starting, stopping or was upgraded, so repeat the command; " + aftermath);
            }
        }

        private Problem fail(HttpResponseStatus status, String text) {
            failed.increment();
            events.accept(new Change(
                    Kind.WAIT_FAILED,
                    "node:admin",
                    subject,
                    "waiting",
                    "failed",
                    List.of(Cause.seen(text)),
                    Times.UNKNOWN));
            return new Problem(status, text);
        }
    }

    /** The first of these findings, in one line. */
    public static String join(List<String> findings) {
        int more = findings.size() - MAX_NAMED;
        return more <= 0
                ? String.join("; ", findings)
                : String.join("; ", findings.subList(0, MAX_NAMED)) + "; and " + more + " more";
    }
}

package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Screen;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.feature.drill.DrillRoutes.CurrentDrill;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Follows one drill until its report is complete. The nodes end the drill by themselves, so nothing depends on this
 * process. It outlasts a restart of the node that it asks.
 */
@NullMarked
final class DrillWatch {

    private static final long POLL_MILLIS = 250;
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After the first minute, progress in a log file needs fewer lines. */
    private static final int SLOW_PROGRESS_FACTOR = 10;

    /** How long the node may be away after the drill's time is up, and how long its report may be missing. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** How long a complete report is given to add the time that traffic took to return. */
    private static final long RETURN_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final AdminClient client;
    private final String id;
    private final PrintWriter out;
    private final Semaphore wakeUp = new Semaphore(0);
    private final AtomicInteger interrupts = new AtomicInteger();

    /** Progress goes to {@code out}. */
    DrillWatch(AdminClient client, String id, PrintWriter out) {
        this.client = client;
        this.id = id;
        this.out = out;
    }

    /** The first call has the drill stopped, and the second ends the wait. Threading: any thread. */
    void interrupt() {
        interrupts.incrementAndGet();
        wakeUp.release();
    }

    /** Shows progress until the drill has ended. */
    void awaitEnd(long remainingSeconds) throws CommandFailure {
        long giveUpNanos = NanoClock.now() + TimeUnit.SECONDS.toNanos(remainingSeconds) + PATIENCE_NANOS;
        long nextLineNanos = NanoClock.now() + PROGRESS_NANOS;
        boolean away = false;
        while (true) {
            pause();
            CurrentDrill drills;
            try {
                drills = client.get("/drills").as(CurrentDrill.class);
            } catch (CommandFailure failure) {
                if (interrupts.get() > 0 || NanoClock.now() - giveUpNanos > 0) {
                    throw CommandFailure.failed(failure.getMessage() + "; the nodes end the drill by themselves");
                }
                if (!away) {
                    print(new Line(Tone.WARN, failure.getMessage() + "; trying again"));
                }
                away = true;
                continue;
            }
            away = false;
            DrillStatus running = drills.running();
            if (running == null || !running.id().equals(id)) {
                if (drills.last() != null && drills.last().id().equals(id)) {
                    print(DrillLines.ended(drills.last()));
                }
                return;
            }
            if (interrupts.get() > 0) {
                client.post("/drills/stop", Map.of("reason", "the command was interrupted"));
            } else if (NanoClock.now() - nextLineNanos >= 0) {
                print(DrillLines.progress(running));
                boolean slow = !Screen.isTerminal() && running.elapsedSeconds() >= 60;
                nextLineNanos += PROGRESS_NANOS * (slow ? SLOW_PROGRESS_FACTOR : 1);
                nextLineNanos += Math.max(0, NanoClock.now() - nextLineNanos);
            }
        }
    }

    /** The report as JSON, once its verdict is final. */
    AdminClient.Answer awaitReport() throws CommandFailure {
        String path = AdminClient.path("drills", "reports", id);
        long seenNanos = NanoClock.now();
        long incompleteNanos = seenNanos;
        while (true) {
            try {
                AdminClient.Answer answer = client.get(path);
                DrillReport report = answer.as(DrillReport.class);
                seenNanos = NanoClock.now();
                if (!report.complete()) {
                    incompleteNanos = seenNanos;
                } else if (!report.returning() || seenNanos - incompleteNanos > RETURN_NANOS) {
                    return answer;
                }
            } catch (CommandFailure failure) {
                if (NanoClock.now() - seenNanos > PATIENCE_NANOS) {
                    throw CommandFailure.failed("the drill has ended, but has no report: " + failure.getMessage());
                }
            }
            pause();
        }
    }

    private void pause() throws CommandFailure {
        try {
            boolean unused = wakeUp.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw CommandFailure.failed("stopped; the nodes end the drill by themselves");
        }
        if (interrupts.get() > 1) {
            throw CommandFailure.failed("interrupted twice; `millrace drill status` shows whether the drill has ended");
        }
    }

    private void print(Line line) {
        Screen.print(List.of(line), out);
    }
}

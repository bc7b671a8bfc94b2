package io.millrace.proxy.cli.upgrade;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses a starting successor while this node's workers are behind. Its main thread and compilers would otherwise leave a
 * worker a third of their core. A lower priority is no alternative, because raising it again needs a privilege.
 *
 * <p>Threading: a thread of its own.
 */
@NullMarked
final class SuccessorThrottle implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SuccessorThrottle.class);

    /** Java cannot send these signals. The shell also resumes the successor if this process dies during a pause. */
    private static final String SCRIPT =
            "trap '' HUP INT TERM; while read -r pid; do kill -STOP $pid; read -r _; kill -CONT $pid; done";

    private static final Duration TICK = Duration.ofMillis(10);

    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-throttle");
    private final LongSupplier pid;
    private final Supplier<List<WorkerLoad.Times>> workers;
    private final long endNanos;

    /** @param pid 0 once the successor has ended */
    SuccessorThrottle(LongSupplier pid, Supplier<List<WorkerLoad.Times>> workers, Duration limit) {
        this.pid = pid;
        this.workers = workers;
        endNanos = NanoClock.now() + limit.toNanos();
        thread.execute(this::run);
    }

    private void run() {
        try {
            Process shell = new ProcessBuilder("/bin/sh", "-c", SCRIPT)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (OutputStream lines = shell.getOutputStream()) {
                throttle(lines);
            }
            shell.waitFor();
        } catch (IOException | InterruptedException e) {
            LOG.info("upgrade: cannot throttle the successor, so its start may delay requests: {}", e.toString());
        }
    }

    private void throttle(OutputStream lines) throws IOException, InterruptedException {
        ThrottleRule rule = new ThrottleRule(workers.get(), NanoClock.now());
        boolean paused = false;
        while (!thread.isShutdown() && NanoClock.now() - endNanos < 0) {
            Handover.pause(TICK);
            long successor = pid.getAsLong();
            if (paused != (rule.pauses(workers.get(), NanoClock.now()) && successor > 0)) {
                paused = !paused;
                lines.write((successor + "\n").getBytes(US_ASCII));
                lines.flush();
            }
        }
    }

    /** Returns when the successor runs freely. */
    @Override
    public void close() {
        OnDemandThread.finish(thread);
    }
}

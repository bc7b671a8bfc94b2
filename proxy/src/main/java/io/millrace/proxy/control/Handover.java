package io.millrace.proxy.control;

import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.net.loop.NanoClock;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves traffic away from a node before it closes its listeners: the node fails {@code /ready}, and serves on for
 * {@code node.shutdown-delay}. Features add their {@link Steps}.
 *
 * <p>Threading: the thread that stops the node.
 */
@NullMarked
public final class Handover {

    private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

    /** What a part does before and after the node reports unready. */
    public interface Steps {

        /** The most time that its steps add to a stop. */
        Duration longest();

        /** Runs while the node is still ready. Returns the grace time that is left for open connections. */
        Duration beforeUnready(Duration grace) throws InterruptedException;

        /** The least time for which the node serves on once it is unready. */
        Duration minDelay();

        void afterUnready() throws InterruptedException;
    }

    private final NodeConfig settings;
    private final List<Steps> steps;
    private final Runnable announceStop;

    public Handover(NodeConfig settings, List<Steps> steps, Runnable announceStop) {
        this.settings = settings;
        this.steps = steps;
        this.announceStop = announceStop;
    }

    /** The longest time that this and the stop after it take. */
    public Duration longest() {
        return steps.stream()
                .map(Steps::longest)
                .reduce(settings.shutdownDelay().plus(settings.shutdownGrace()), Duration::plus);
    }

    /** Returns when the listeners may close, with the grace time that is left for open connections. */
    public Duration run() throws InterruptedException {
        Duration grace = settings.shutdownGrace();
        Duration delay = settings.shutdownDelay();
        for (Steps each : steps) {
            grace = each.beforeUnready(grace);
            delay = Collections.max(List.of(delay, each.minDelay()));
        }
        announceStop.run();
        long unreadyNanos = NanoClock.now();
        if (!delay.isZero()) {
            LOG.info("not ready any more, and stopping in {} s", delay.toSeconds());
        }
        for (Steps each : steps) {
            each.afterUnready();
        }
        pause(delay.minusNanos(NanoClock.now() - unreadyNanos));
        return grace;
    }

    public static void pause(Duration duration) throws InterruptedException {
        new CountDownLatch(1).await(duration.toNanos(), TimeUnit.NANOSECONDS);
    }
}

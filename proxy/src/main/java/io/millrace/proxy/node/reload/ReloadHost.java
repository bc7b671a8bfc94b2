package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** What {@link Reloads} needs of its node, besides the swap of the configuration. */
@NullMarked
interface ReloadHost {
    /** What a node knows under one configuration and would lose with the next. */
    interface Checkpoint {
        /** Saves what a change to {@code next} would lose. */
        void save(Config next);

        /** Runs the swap back to the checkpoint's configuration, and restores what was saved. */
        void restore(Config config, Reloads.Swap swap) throws Exception;

        /** Releases what was saved. */
        void discard();
    }

    boolean serving();

    /** What one reading of the file runs between its steps, so that traffic comes first. */
    Runnable newPacer();

    void rereadCertificates();

    /** A checkpoint of the active configuration. */
    Checkpoint checkpoint();

    /** As {@link FailureHistory#baselines}. */
    Map<String, GuardBaseline> baselines();

    /** As {@link FailureHistory#fromNow}. */
    Supplier<Map<String, OutcomeSnapshot>> countFromNow(Duration patience);

    /** Writes an event about a change from one configuration to another, each named by its hash. */
    void record(Kind kind, String before, String after, String cause);

    long nowNanos();

    /** Runs a task later, on a thread that may wait. */
    void schedule(Runnable task, long delayNanos);
}

package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A node for {@link Reloads} with one listener, whose clock and counts are moved by hand. */
final class FakeReloadHost implements ReloadHost {
    final List<Kind> events = new ArrayList<>();
    boolean serving = true;
    int certificatesRead;
    int checkpointsHeld;
    int restored;
    FailureCount baseline = new FailureCount(1_000, 0);
    FailureCount sinceReload = FailureCount.NONE;

    private final List<Runnable> tasks = new ArrayList<>();
    private long nowNanos;

    /** Moves the clock, and runs what was scheduled. */
    void pass(int seconds) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
        List<Runnable> due = List.copyOf(tasks);
        tasks.clear();
        due.forEach(Runnable::run);
    }

    static OutcomeSnapshot outcomes(FailureCount count) {
        return new OutcomeSnapshot(
                Map.of(Cause.SERVED, count.total() - count.failed(), Cause.BACKEND_5XX, count.failed()));
    }

    @Override
    public boolean serving() {
        return serving;
    }

    @Override
    public Runnable newPacer() {
        return () -> {};
    }

    @Override
    public void rereadCertificates() {
        certificatesRead++;
    }

    @Override
    public Checkpoint checkpoint() {
        checkpointsHeld++;
        return new Checkpoint() {
            @Override
            public void save(Config next) {}

            @Override
            public void restore(Config config, Reloads.Swap swap) throws Exception {
                swap.to(config);
                restored++;
            }

            @Override
            public void discard() {
                checkpointsHeld--;
            }
        };
    }

    @Override
    public Map<String, GuardBaseline> baselines() {
        return Map.of("web", new GuardBaseline(List.of(outcomes(baseline))));
    }

    @Override
    public Supplier<Map<String, OutcomeSnapshot>> countFromNow(Duration patience) {
        sinceReload = FailureCount.NONE;
        return () -> Map.of("web", outcomes(sinceReload));
    }

    @Override
    public void record(Kind kind, String before, String after, String cause) {
        events.add(kind);
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        tasks.add(task);
    }
}

package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.pool.PoolMemory;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.RollbackPart;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Pacer;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeTls;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A running node, as {@link Reloads} uses it. Its timers on the health loop end with the node. */
@NullMarked
final class NodeReloadHost implements ReloadHost {

    private final Node node;
    private final ScheduledExecutorService thread;
    private final EventLoop healthLoop;
    private final FailureHistory history;

    NodeReloadHost(Node node, ScheduledExecutorService thread) {
        this.node = node;
        this.thread = thread;
        this.healthLoop = node.health().wire().loop();
        this.history = new FailureHistory(node::inForce);
        var unused = healthLoop.scheduleWithFixedDelay(history::sample, 1, 1, TimeUnit.SECONDS);
    }

    @Override
    public boolean serving() {
        return node.stage() == Node.Stage.SERVING;
    }

    @Override
    public Runnable newPacer() {
        return new Pacer(node.context().workers());
    }

    @Override
    public void rereadCertificates() {
        node.rereadCertificates();
    }

    @Override
    public Checkpoint checkpoint() {
        return new NodeCheckpoint();
    }

    @Override
    public Map<String, GuardBaseline> baselines() {
        return history.baselines();
    }

    @Override
    public Supplier<Map<String, OutcomeSnapshot>> countFromNow(Duration patience) {
        return history.fromNow(patience);
    }

    @Override
    public void record(Kind kind, String before, String after, String cause) {
        Change change = new Change(
                kind, "node:config", "node:config", before, after, List.of(Cause.seen(cause)), Times.UNKNOWN);
        healthLoop.execute(() -> node.health().journal().record(change, NanoClock.now()));
    }

    @Override
    public long nowNanos() {
        return NanoClock.now();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        var unused = thread.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    private record Saved(
            NodeTls.Material tls,
            Map<String, PoolMemory> health,
            EndingSessions sessions,
            List<RollbackPart.Saved> parts) {}

    private final class NodeCheckpoint implements Checkpoint {
        private @Nullable Saved saved = new Saved(
                node.tls().material(),
                node.health().monitor().memories(),
                EndingSessions.emptyCopy(node),
                node.context().parts(RollbackPart.class).stream()
                        .map(RollbackPart::checkpoint)
                        .toList());
        private final Runnable forgetFailures = history.mark();
        private final Future<?> expiry =
                healthLoop.schedule(() -> thread.execute(this::forget), RollbackPart.KEPT_MINUTES, TimeUnit.MINUTES);

        @Override
        public synchronized void save(Config next) {
            Saved kept = saved;
            if (kept != null) {
                kept.sessions().save(node.forecast(next));
            }
        }

        @Override
        public synchronized void restore(Config config, Reloads.Swap swap) throws Exception {
            Saved kept = saved;
            if (kept == null) {
                swap.to(config);
                forgetFailures.run();
                return;
            }
            node.tls().fallback(kept.tls());
            node.health().monitor().returnTo(kept.health());
            try {
                swap.to(config);
            } finally {
                node.tls().fallback(null);
                node.health().monitor().inherit(Map.of());
            }
            forgetFailures.run();
            kept.sessions().restore();
        }

        @Override
        public void discard() {
            expiry.cancel(false);
            forget();
        }

        private synchronized void forget() {
            if (saved != null) {
                saved.parts().forEach(RollbackPart.Saved::discard);
            }
            saved = null;
        }
    }
}

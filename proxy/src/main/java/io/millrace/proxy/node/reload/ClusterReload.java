package io.millrace.proxy.node.reload;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.GuardConfig;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.report.GuardReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.ReloadResult;
import io.millrace.proxy.control.report.ReloadResult.Outcome;
import io.millrace.proxy.control.report.RolloutReport;
import io.millrace.proxy.control.report.RolloutReport.RolloutNode;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.node.Node;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in a reload of the cluster: it does what the {@link Rollout} in the shared records asks of it. Each
 * node reads its own file.
 *
 * <p>Threading: the public methods any thread but a worker; the steps run on the given thread, under the monitor of
 * {@link Reloads}.
 */
@NullMarked
public final class ClusterReload {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterReload.class);
    private static final long LOOK_MILLIS = 250;

    private final Node node;
    private final Decisions decisions;
    private final Reloads reloads;
    private final ReloadPreview preview;
    private final ScheduledExecutorService thread;
    private final AtomicBoolean queued = new AtomicBoolean();

    private @Nullable Future<?> nextLook;
    private @Nullable Rollout seen;
    private long seenNanos;

    public ClusterReload(Node node, Reloads reloads, ReloadPreview preview, ScheduledExecutorService thread) {
        this.node = node;
        this.decisions = node.decisions().store();
        this.reloads = reloads;
        this.preview = preview;
        this.thread = thread;
        decisions.follow(view -> {
            if (RolloutRecords.read(view) != null && queued.compareAndSet(false, true)) {
                thread.execute(this::look);
            }
        });
    }

    /** The latest reload of the cluster; null for none. */
    public @Nullable RolloutReport report() {
        Rollout rollout = RolloutRecords.read(decisions.view());
        return rollout == null ? null : rollout.report(reachable()::contains);
    }

    /** This node first, then the others by name. */
    private List<String> reachable() {
        return Stream.concat(Stream.of(decisions.node()), peers(true).stream()).toList();
    }

    private List<String> peers(boolean reachable) {
        return decisions.shared().confirmations(List.of()).entrySet().stream()
                .filter(peer -> (peer.getValue() != Confirmation.UNREACHABLE) == reachable)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Starts one. {@code window} is zero for no guard, and null for the configured or default one. */
    public void start(@Nullable Duration window, Origin origin) throws DecisionRefusedException {
        GuardConfig configured =
                Objects.requireNonNullElse(reloads.running().config().guard(), GuardConfig.DEFAULT);
        var unused = decisions.change(OverrideScope.CLUSTER, origin, view -> {
            Rollout latest = RolloutRecords.read(view);
            List<String> nodes = reachable();
            if (latest != null && latest.running() && nodes.stream().anyMatch(name -> latest.stepOf(name) != null)) {
                throw new DecisionRefusedException("a reload of the cluster is under way");
            }
            String id = Long.toHexString(Seeds.next());
            return List.of(RolloutRecords.plan(
                    id, window == null ? configured.window() : window, nodes, peers(false), origin));
        });
    }

    /** Whether this node takes part in a reload of the cluster that has not ended. */
    public boolean underWay() {
        Rollout rollout = RolloutRecords.read(decisions.view());
        return rollout != null && rollout.running() && rollout.stepOf(decisions.node()) != null;
    }

    /** Undoes the latest reload of the cluster, whether or not it has ended. */
    public void rollBack(Origin origin) throws DecisionRefusedException {
        var unused = decisions.change(OverrideScope.CLUSTER, origin, view -> {
            Rollout latest = RolloutRecords.read(view);
            if (latest == null || latest.reasonToUndo() != null) {
                throw new DecisionRefusedException(
                        "there is no reload of the cluster to undo (expected: a rollback on each node)");
            }
            return RolloutRecords.mark(view, latest.id(), RolloutRecords.ROLLBACK, "by " + origin);
        });
    }

    private void look() {
        queued.set(false);
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        try {
            synchronized (reloads) {
                reloads.holdForCluster(underWay());
                Rollout rollout = RolloutRecords.read(decisions.view());
                if (rollout != null && node.stage() != Node.Stage.STARTING) {
                    act(rollout);
                }
            }
        } catch (RuntimeException bug) {
            LOG.error("a step of the cluster's reload failed by a bug in Millrace", bug);
        }
        // Time alone ends a wait, a guard window and the start of the node. A new record calls this by itself.
        if (reloads.guarding() || node.stage() == Node.Stage.STARTING) {
            nextLook = thread.schedule(this::look, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void act(Rollout rollout) {
        if (!rollout.equals(seen)) {
            seen = rollout;
            seenNanos = NanoClock.now();
        }
        switch (rollout.next(decisions.node(), Duration.ofNanos(NanoClock.now() - seenNanos))) {
            case WAIT -> {}
            case CHECK -> check(rollout);
            case RELOAD -> reload(rollout);
            case FOLLOW_GUARD -> followGuard(rollout);
            case COMMIT -> write(RolloutRecords.mark(decisions.view(), rollout.id(), RolloutRecords.COMMIT, ""));
            case ABORT ->
                write(RolloutRecords.mark(decisions.view(), rollout.id(), RolloutRecords.ABORT, rollout.overdue()));
            case UNDO -> undo(rollout);
        }
    }

    private void check(Rollout rollout) {
        reloads.beforeRollout(null);
        GuardReport guard = reloads.guardOrNull();
        List<String> problems = guard != null && guard.state() == GuardState.WATCHING
                ? List.of("an earlier reload is still being watched")
                : preview.problems();
        step(rollout, problems.isEmpty() ? RolloutStep.READY : RolloutStep.FAILED, detail(problems));
    }

    private void reload(Rollout rollout) {
        ConfigReader.Valid before = reloads.running();
        reloads.beforeRollout(before);
        ReloadResult result = reloads.reloadInTurn(rollout.window());
        if (result.outcome() != Outcome.OK) {
            step(rollout, RolloutStep.FAILED, detail(result.problems()));
        } else if (isActive(before)) {
            step(rollout, RolloutStep.KEPT, "its file has not changed");
        } else {
            step(rollout, rollout.window().isZero() ? RolloutStep.KEPT : RolloutStep.WATCHING, "");
        }
    }

    private boolean isActive(ConfigReader.Valid read) {
        return read.text().sha256().equals(reloads.running().text().sha256());
    }

    private void followGuard(Rollout rollout) {
        GuardReport guard = reloads.guardOrNull();
        if (guard == null) {
            step(rollout, RolloutStep.FAILED, "it restarted, and runs its file without a guard");
        } else if (guard.state() == GuardState.KEPT) {
            step(rollout, RolloutStep.KEPT, guard.failures() + " of " + guard.requests() + " failed");
        } else if (guard.state() != GuardState.WATCHING) {
            step(rollout, RolloutStep.FAILED, guard.detail());
        }
    }

    private void undo(Rollout rollout) {
        ConfigReader.Valid before = reloads.beforeRolloutOrNull();
        ConfigReader.Valid previous = reloads.previousOrNull();
        if (before != null && isActive(before)) {
            step(rollout, RolloutStep.UNDONE, "it was active already");
        } else if (before == null || previous == null || !previous.text().equals(before.text())) {
            step(rollout, RolloutStep.UNDO_FAILED, "it has restarted or reloaded since");
        } else {
            ReloadResult result = reloads.rollBack(rollout.rollback() == null, rollout.reasonToUndo());
            RolloutStep step = result.outcome() == Outcome.OK ? RolloutStep.UNDONE : RolloutStep.UNDO_FAILED;
            step(rollout, step, detail(result.problems()));
        }
    }

    /** All nodes store it, and show it to read-only tokens. */
    private static String detail(List<String> problems) {
        return String.join("; ", Refused.masked(problems));
    }

    private void step(Rollout rollout, RolloutStep step, String detail) {
        write(RolloutRecords.step(decisions.view(), rollout.id(), new RolloutNode(decisions.node(), step, detail)));
    }

    private void write(List<Edit> edits) {
        Origin origin =
                new Origin("reload", decisions.node(), "", WallClock.source().instant());
        decisions.write(OverrideScope.CLUSTER, origin, edits);
    }
}

package io.millrace.proxy.node.reload;

import io.millrace.proxy.control.report.RolloutReport;
import io.millrace.proxy.control.report.RolloutReport.RolloutNode;
import io.millrace.proxy.control.report.RolloutReport.RolloutState;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.proxy.control.report.Words;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One reload of the cluster as a node sees it in the shared records, and what that node has to do next. Pure.
 *
 * <p>All nodes check their files, then reload in order. The first node commits when all have kept the change. Until
 * then a failure of any node, or a wait that is too long, makes all undo it.
 *
 * @param window zero for no guard
 * @param nodes in order; the first one was asked by the operator
 * @param abort why a node stopped waiting; null if none did
 * @param rollback who asked to undo it; null if nobody did
 */
@NullMarked
record Rollout(
        String id,
        Duration window,
        List<RolloutNode> nodes,
        List<String> skipped,
        boolean committed,
        @Nullable String abort,
        @Nullable String rollback) {

    static final Duration CHECK_PATIENCE = Duration.ofSeconds(10);
    /** For one node's turn, beyond its window. */
    static final Duration TURN_PATIENCE = Duration.ofSeconds(30);

    /** What a node does next. */
    enum RolloutAction {
        WAIT,
        CHECK,
        RELOAD,
        FOLLOW_GUARD,
        COMMIT,
        ABORT,
        UNDO
    }

    /** Why the change has to be undone; null if it does not. A node that was cut off cannot undo a commit. */
    @Nullable
    String reasonToUndo() {
        if (rollback != null || committed) {
            return rollback;
        }
        return in(RolloutStep.FAILED)
                .map(node -> "node " + node.name() + ": " + node.detail())
                .findFirst()
                .orElse(abort);
    }

    boolean running() {
        return !committed && reasonToUndo() == null;
    }

    @Nullable
    RolloutStep stepOf(String name) {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .map(RolloutNode::step)
                .findFirst()
                .orElse(null);
    }

    /** @param quiet for how long this node has seen no progress */
    RolloutAction next(String self, Duration quiet) {
        RolloutStep own = stepOf(self);
        if (reasonToUndo() != null) {
            return own == RolloutStep.WATCHING || own == RolloutStep.KEPT ? RolloutAction.UNDO : RolloutAction.WAIT;
        }
        if (own == null || committed) {
            return RolloutAction.WAIT;
        }
        if (own == RolloutStep.WATCHING) {
            return RolloutAction.FOLLOW_GUARD;
        }
        if (own == RolloutStep.ASKED && checking()) {
            return RolloutAction.CHECK;
        }
        if (in(RolloutStep.ASKED).findAny().isEmpty() && awaited().name().equals(self)) {
            return own == RolloutStep.KEPT ? RolloutAction.COMMIT : RolloutAction.RELOAD;
        }
        Duration patience = checking() ? CHECK_PATIENCE : window.plus(TURN_PATIENCE);
        return quiet.compareTo(patience) > 0 ? RolloutAction.ABORT : RolloutAction.WAIT;
    }

    /** Once a node has reloaded, all have checked their files, even if their records have not arrived here. */
    private boolean checking() {
        return in(RolloutStep.ASKED).findAny().isPresent()
                && in(RolloutStep.ASKED, RolloutStep.READY).count() == nodes.size();
    }

    /** Whose turn it is to reload, or to commit. */
    private RolloutNode awaited() {
        return nodes.stream()
                .filter(node -> node.step() != RolloutStep.KEPT)
                .findFirst()
                .orElse(nodes.get(0));
    }

    /** The reason for {@link RolloutAction#ABORT}. */
    String overdue() {
        if (!checking()) {
            return "node " + awaited().name() + " did not finish its turn in time";
        }
        return "no reply from "
                + Words.list(in(RolloutStep.ASKED).map(RolloutNode::name).toList())
                + " within " + CHECK_PATIENCE.toSeconds() + " s";
    }

    /** @param reachable an unreachable node undoes its change by itself, so the report does not wait for it */
    RolloutReport report(Predicate<String> reachable) {
        String reason = reasonToUndo();
        RolloutState state = committed ? RolloutState.KEPT : RolloutState.RUNNING;
        if (reason != null) {
            boolean busy = in(RolloutStep.WATCHING, RolloutStep.KEPT).anyMatch(node -> reachable.test(node.name()));
            state = busy ? RolloutState.UNDOING : RolloutState.UNDONE;
        }
        return new RolloutReport(id, state, reason == null ? "" : reason, nodes, skipped);
    }

    private Stream<RolloutNode> in(RolloutStep... steps) {
        return nodes.stream().filter(node -> List.of(steps).contains(node.step()));
    }
}

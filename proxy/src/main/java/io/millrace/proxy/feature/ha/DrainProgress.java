package io.millrace.proxy.feature.ha;

import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.NodeDrains;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How far the drain of this node has got. A drained node is unready only while an undrained peer can take over, so no
 * order of drains and failures leaves the virtual addresses without a ready node.
 *
 * <pre>
 *   IN_SERVICE -> DRAINING -> MOVING -> DRAINED      each of the last three <-> SUSPENDED
 * </pre>
 *
 * <p>Threading: one thread at a time.
 */
@NullMarked
final class DrainProgress {

    /** The step of a drain that a node is in. */
    enum Phase {
        IN_SERVICE,
        /** It holds an address, and stays ready while its connections end, because the move would break them. */
        DRAINING,
        /** It is unready, and waits for the traffic to leave. */
        MOVING,
        DRAINED,
        /** It serves despite the drain, because no other node would. */
        SUSPENDED;

        boolean unready() {
            return this == MOVING || this == DRAINED;
        }

        boolean endsKeepAlive() {
            return this == DRAINING || unready();
        }
    }

    /**
     * What the node sees at one instant.
     *
     * @param hasSuccessor whether an undrained peer is ready to take over
     * @param holds whether this node holds a virtual address
     * @param takenOver whether other nodes hold all VRRP addresses, as far as this one can know
     * @param vacant whether an address has had no holder for longer than a handover takes
     * @param grace the longest time in {@link Phase#DRAINING}
     * @param delay the shortest time in {@link Phase#MOVING}
     */
    record Facts(
            @Nullable Decision drain,
            boolean hasSuccessor,
            boolean holds,
            boolean takenOver,
            boolean vacant,
            Duration grace,
            Duration delay) {}

    private final LongPredicate hasConnectionsOlderThan;
    private Phase phase = Phase.IN_SERVICE;
    private long sinceNanos;
    private @Nullable Decision drain;

    /** The peer is ready, but did not take an address. Trying again would interrupt the service each time. */
    private boolean takeoverFailed;

    DrainProgress(LongPredicate hasConnectionsOlderThan) {
        this.hasConnectionsOlderThan = hasConnectionsOlderThan;
    }

    Phase phase() {
        return phase;
    }

    boolean takeoverFailed() {
        return takeoverFailed;
    }

    /** Takes at most one step. Returns whether the phase has changed. */
    boolean advance(Facts facts, long nowNanos) {
        if (facts.takenOver() || !Objects.equals(drain, facts.drain())) {
            takeoverFailed = false;
        }
        takeoverFailed |= facts.vacant() && phase.unready();
        drain = facts.drain();
        Phase next = next(facts, nowNanos - sinceNanos);
        if (next == phase) {
            return false;
        }
        phase = next;
        sinceNanos = nowNanos;
        return true;
    }

    private Phase next(Facts facts, long elapsedNanos) {
        if (drain == null) {
            return Phase.IN_SERVICE;
        }
        boolean forced = NodeDrains.isForced(drain);
        if (!forced && (takeoverFailed || !facts.hasSuccessor())) {
            return Phase.SUSPENDED;
        }
        return switch (phase) {
            case IN_SERVICE, SUSPENDED -> facts.holds() ? Phase.DRAINING : Phase.MOVING;
            case DRAINING ->
                facts.holds() && elapsedNanos < facts.grace().toNanos() && hasConnectionsOlderThan.test(sinceNanos)
                        ? Phase.DRAINING
                        : Phase.MOVING;
            case MOVING ->
                !facts.holds()
                                && (forced || facts.takenOver())
                                && elapsedNanos >= facts.delay().toNanos()
                        ? Phase.DRAINED
                        : Phase.MOVING;
            case DRAINED -> facts.holds() ? Phase.MOVING : Phase.DRAINED;
        };
    }
}

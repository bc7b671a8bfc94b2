package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policies that failed over, and since when their default pools are available again.
 *
 * <p>A published map is never changed: each change makes a new one.
 */
@NullMarked
final class FailbackHolds {

    /**
     * One hold.
     *
     * @param counting whether the hold-down is running; it began at {@code sinceNanos}
     */
    record Hold(boolean counting, long sinceNanos, Duration holdDown) {
        static final Hold WAITING = new Hold(false, 0, Duration.ZERO);

        long remainingNanos(long nowNanos) {
            return counting ? Math.max(0, sinceNanos + holdDown.toNanos() - nowNanos) : Long.MAX_VALUE;
        }
    }

    private Map<PolicyId, Hold> holds = Map.of();
    private Map<PolicyId, String> releases = new HashMap<>();

    Map<PolicyId, Hold> all() {
        return holds;
    }

    void add(Collection<PolicyId> policies) {
        Map<PolicyId, Hold> next = new HashMap<>(holds);
        policies.forEach(policy -> next.putIfAbsent(policy, Hold.WAITING));
        holds = next;
    }

    /** Adds holds, each with what is left of its hold-down. */
    void add(Map<PolicyId, Duration> remaining, AnswerTable table, long nowNanos) {
        Map<PolicyId, Hold> next = new HashMap<>(holds);
        for (PolicyStatus policy : table.policies()) {
            Duration left = remaining.get(policy.id());
            if (left != null) {
                Duration holdDown = policy.policy().holdDown();
                long passedNanos = Math.max(0, holdDown.minus(left).toNanos());
                next.putIfAbsent(policy.id(), new Hold(true, nowNanos - passedNanos, holdDown));
            }
        }
        holds = next;
    }

    List<SavedTraffic.OfPolicy> save() {
        List<SavedTraffic.OfPolicy> saved = new ArrayList<>();
        holds.forEach((id, hold) -> saved.add(new SavedTraffic.OfPolicy(
                id.service(),
                id.policy(),
                hold.counting() ? hold.sinceNanos() : null,
                hold.holdDown().toNanos())));
        return saved;
    }

    /** Replaces all holds. */
    void restore(List<SavedTraffic.OfPolicy> saved) {
        Map<PolicyId, Hold> next = new HashMap<>();
        for (SavedTraffic.OfPolicy each : saved) {
            Long sinceNanos = each.sinceNanos();
            next.put(
                    new PolicyId(each.service(), each.policy()),
                    sinceNanos == null
                            ? Hold.WAITING
                            : new Hold(true, sinceNanos, Duration.ofNanos(each.holdDownNanos())));
        }
        holds = next;
    }

    void release(Collection<PolicyId> policies, String cause) {
        if (!policies.isEmpty()) {
            Map<PolicyId, Hold> next = new HashMap<>(holds);
            for (PolicyId policy : policies) {
                next.remove(policy);
                releases.put(policy, cause);
            }
            holds = next;
        }
    }

    void expire(long nowNanos) {
        List<PolicyId> due = new ArrayList<>();
        holds.forEach((policy, hold) -> {
            if (hold.remainingNanos(nowNanos) == 0) {
                due.add(policy);
            }
        });
        release(due, "the hold-down has ended");
    }

    /** Why each hold ended that was released since the last call. */
    Map<PolicyId, String> takeReleases() {
        Map<PolicyId, String> taken = releases;
        releases = new HashMap<>();
        return taken;
    }

    /** Starts, restarts and drops holds according to the table. None of these steps changes an answer of that table. */
    void follow(AnswerTable table, long nowNanos) {
        Map<PolicyId, Hold> next = new HashMap<>();
        for (PolicyStatus policy : table.policies()) {
            Hold hold = next(policy, holds.isEmpty() ? null : holds.get(policy.id()), nowNanos);
            if (hold != null) {
                next.put(policy.id(), hold);
            }
        }
        holds = next;
    }

    private static @Nullable Hold next(PolicyStatus status, @Nullable Hold hold, long nowNanos) {
        AccessPolicy policy = status.policy();
        if (!status.available(PoolRole.DEFAULT)) {
            boolean waits = policy.manualFailback() || !policy.holdDown().isZero();
            return waits && (hold != null || status.role() == PoolRole.BACKUP) ? Hold.WAITING : null;
        }
        if (hold == null || status.role() == PoolRole.DEFAULT) {
            return null;
        }
        return policy.manualFailback()
                ? Hold.WAITING
                : new Hold(true, hold.counting() ? hold.sinceNanos() : nowNanos, policy.holdDown());
    }

    /** The time until the next hold-down ends; {@code Long.MAX_VALUE} if none is running. */
    long nextExpiryInNanos(long nowNanos) {
        long soonest = Long.MAX_VALUE;
        for (Hold hold : holds.values()) {
            soonest = Math.min(soonest, hold.remainingNanos(nowNanos));
        }
        return soonest;
    }
}

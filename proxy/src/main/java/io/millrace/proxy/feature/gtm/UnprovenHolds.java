package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.proxy.backend.health.Reachability;
import io.millrace.proxy.backend.health.Silence;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeCondition.PolicyHold;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.sessionsync.key.Mix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The DNS policies that changed pools while a peer was missing, so that no vote backs the change. Each side of a
 * partition sees the other's region fail. The change stands on the side whose clients got the new answers; the other side
 * undoes it.
 *
 * <p>Threading: the lock of {@link Decisions}.
 */
@NullMarked
final class UnprovenHolds {

    /**
     * Queries can arrive when the network has just returned, so a query counts only if the abandoned pools fail a probe
     * after it, or if it is this old.
     */
    private static final long PROVEN_AFTER_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The first reports of a peer may have been written before it noticed this node's return. */
    private static final long TAKE_OVER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How long after a silence a pool that recovers is taken to have been healthy all along. */
    private static final long AFTER_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What a {@link #review} has settled. */
    record Outcome(List<PolicyId> begun, List<PolicyId> ended, List<PolicyId> dropped) {}

    private final Decisions decisions;
    private final NodeConditions peers;
    private final TrafficManager manager;
    private final Reachability reachability;
    private final PolicyIndex index;

    /** Each with the pools that it has left. */
    private final Map<PolicyId, PoolRole> unproven = new HashMap<>();

    /** Hold-downs of peers that the manager has got since the last review. They need no proof. */
    private final Set<PolicyId> takenOver = new HashSet<>();

    private final Map<String, Long> settledSinceNanos = new HashMap<>();

    private long silencesEnded;

    UnprovenHolds(
            Decisions decisions,
            NodeConditions peers,
            TrafficManager manager,
            Reachability reachability,
            PolicyIndex index) {
        this.index = index;
        this.reachability = reachability;
        this.decisions = decisions;
        this.peers = peers;
        this.manager = manager;
    }

    void add(PolicyId policy, PoolRole left) {
        if (!takenOver.remove(policy) && unproven.put(policy, left) != left) {
            manager.queries().watch(policy);
        }
    }

    /** The cluster holds a policy. That proves a hold that began here, and waits for backup pools that seem down here. */
    void onShared(PolicyId id) {
        TrafficStatus status = manager.status();
        if (unproven.get(id) == PoolRole.DEFAULT) {
            remove(id);
        } else if (!status.holds().contains(id) && !peers.presence().complete()) {
            PolicyStatus policy = index.find(status, id);
            if (policy != null && policy.policy().manualFailback() && !policy.available(PoolRole.BACKUP)) {
                add(id, PoolRole.BACKUP);
            }
        }
    }

    void remove(PolicyId policy) {
        unproven.remove(policy);
        manager.queries().unwatch(policy);
    }

    /** Undoes in the manager what has proved wrong. The caller writes the records. */
    Outcome review() {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        List<PolicyId> heldAgain = new ArrayList<>();
        // Resolvers return sooner than peers do, so a node that heard nothing at all does not wait for a peer.
        Silence silence = reachability.silence();
        boolean wasCutOff = silence.ends() > 0 && decisions.nowNanos() - silence.endedNanos() < AFTER_SILENCE_NANOS;
        if (silence.ends() != silencesEnded) {
            silencesEnded = silence.ends();
            manager.probeDownAddresses();
        }
        TrafficStatus status = manager.status();
        new HashMap<>(unproven).forEach((id, left) -> {
            PolicyStatus policy = index.find(status, id);
            boolean begun = left == PoolRole.DEFAULT;
            if (policy == null) {
                remove(id);
            } else if (isProven(policy, left)) {
                (begun ? outcome.begun() : outcome.ended()).add(id);
                remove(id);
            } else if (policy.available(left) && (!begun || wasCutOff || isContradicted(id))) {
                (begun ? outcome.dropped() : heldAgain).add(id);
                remove(id);
            }
        });
        if (!heldAgain.isEmpty()) {
            manager.hold(heldAgain);
        }
        if (!outcome.dropped().isEmpty()) {
            manager.release(outcome.dropped().stream()
                    .collect(Collectors.toMap(
                            id -> id, id -> "this node was cut off, and no client got the backup pools")));
        }
        return outcome;
    }

    private boolean isProven(PolicyStatus policy, PoolRole left) {
        OptionalLong queried = manager.queries().firstQueryNanos(policy.id());
        if (queried.isEmpty()) {
            return false;
        }
        return decisions.nowNanos() - queried.getAsLong() >= PROVEN_AFTER_NANOS
                || (left == PoolRole.DEFAULT && peers.presence().complete() && !isContradicted(policy.id()))
                || (!policy.available(left) && manager.failedSince(policy.pools(left), queried.getAsLong()));
    }

    private boolean isContradicted(PolicyId policy) {
        return peers.anyContradicts(peer -> !peer.policyHolds().containsKey(id(policy)));
    }

    /** Takes over the hold-downs of peers that have just appeared. Manual holds come as records instead. */
    void takeOverHoldDowns() {
        takenOver.clear();
        Map<String, NodeCondition> settled = new HashMap<>(peers.current());
        settled.values().removeIf(peer -> !peer.settled());
        settledSinceNanos.keySet().retainAll(settled.keySet());
        long nowNanos = decisions.nowNanos();
        settled.forEach((node, peer) -> {
            if (nowNanos - settledSinceNanos.computeIfAbsent(node, first -> nowNanos) < TAKE_OVER_NANOS) {
                takeOver(peer.policyHolds());
            }
        });
    }

    private void takeOver(Map<Long, PolicyHold> holds) {
        TrafficStatus status = manager.status();
        Map<PolicyId, Duration> remaining = new HashMap<>();
        for (PolicyStatus policy :
                holds.isEmpty() ? List.<PolicyStatus>of() : status.table().policies()) {
            PolicyHold hold = holds.get(id(policy.id()));
            if (hold == null || !hold.proven() || policy.policy().manualFailback()) {
                continue;
            }
            remove(policy.id());
            if (!status.holds().contains(policy.id())) {
                remaining.put(
                        policy.id(),
                        Objects.requireNonNullElse(
                                hold.holdDown(), policy.policy().holdDown()));
                takenOver.add(policy.id());
            }
        }
        if (!remaining.isEmpty()) {
            manager.holdDown(remaining);
        }
    }

    /** This node's holds, for its {@link NodeCondition}. What follows from an override of this node alone is not proven. */
    Map<Long, PolicyHold> report() {
        TrafficStatus status = manager.status();
        boolean ownOverrides = !status.holds().isEmpty() && TrafficOverrides.anyLocal(decisions.view());
        Map<Long, PolicyHold> holds = new HashMap<>();
        status.holds().stream()
                .limit(NodeCondition.MAX_ITEMS)
                .forEach(id -> holds.put(
                        id(id), new PolicyHold(!ownOverrides && !unproven.containsKey(id), status.failbackIn(id))));
        return holds;
    }

    /** How a {@link NodeCondition} names a policy. */
    private static long id(PolicyId policy) {
        return Mix.of(Mix.name(policy.service()), Mix.name(policy.policy()));
    }
}

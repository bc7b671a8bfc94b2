package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.healthcheck.pool.FailbackHold.Applied;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Copies failback holds between the health monitor, which owns them, and the decisions, which store and replicate them.
 * A node may be the only one that cannot reach a tier, so a hold stays on its node until a client has confirmed it.
 *
 * <p>Threading: the lock of the decisions.
 */
@NullMarked
public final class PoolHolds {

    /* Subject: POOL. It ends the hold-downs of the peers. */
    private static final RecordKind FAILBACK = new RecordKind("failback");

    /** A hold that applies, and the decision behind it. */
    public record Active(Applied applied, Decision decision) {}

    private final Decisions decisions;
    private final NodeHealth health;
    private final PoolOverrides overrides;
    private final AtomicBoolean queued = new AtomicBoolean();

    /** What both sides last agreed on, so that no copy comes back as a change. */
    private final Map<RecordKey, FailbackHold> copied = new HashMap<>();

    private Set<Decision> failbacksDone = Set.of();

    public PoolHolds(Decisions decisions, NodeHealth health, PoolOverrides overrides) {
        this.decisions = decisions;
        this.health = health;
        this.overrides = overrides;
        decisions.follow(this::copyIn);
        health.monitor().onHolds(() -> decisions.executeOnce(queued, this::copyOut));
    }

    /** One for each held tier, oldest first. Threading: any thread but the health loop. */
    public List<Active> active() {
        DecisionView view = decisions.view();
        Map<Map.Entry<String, Integer>, Active> byTier = new HashMap<>();
        for (Applied applied : health.monitor().appliedHolds()) {
            Decision decision = view.active(HoldRecord.key(applied.hold()));
            if (decision != null) {
                byTier.merge(
                        Map.entry(applied.pool(), applied.tier()), new Active(applied, decision), PoolHolds::older);
            }
        }
        return byTier.values().stream()
                .sorted(Comparator.comparing(PoolHolds::version))
                .toList();
    }

    private static Active older(Active one, Active other) {
        return version(one) <= version(other) ? one : other;
    }

    private static long version(Active active) {
        return active.decision().record().version();
    }

    /** Returns traffic to the healthy tiers of a pool that wait for it. */
    public CompletableFuture<Delivery> failBack(String pool, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        decisions.guarded(this::copyOut);
        return decisions.change(scope, origin, view -> {
            List<Edit> edits = new ArrayList<>();
            for (Applied applied : appliedTo(pool).filter(Applied::healthy).toList()) {
                Decision hold = view.active(HoldRecord.key(applied.hold()));
                if (scope == OverrideScope.NODE && hold != null && hold.shared()) {
                    throw DecisionRefusedException.appliesToCluster("the failback hold");
                }
                edits.add(Edit.clear(HoldRecord.key(applied.hold())));
            }
            if (edits.isEmpty() && !health.failBack(pool, origin)) {
                throw new DecisionRefusedException("no tier of this pool is waiting for failback");
            }
            if (scope == OverrideScope.CLUSTER) {
                edits.add(Edit.signal(FAILBACK.key(pool), origin));
            }
            return edits;
        });
    }

    private Stream<Applied> appliedTo(String pool) {
        return health.monitor().appliedHolds().stream()
                .filter(applied -> applied.pool().equals(pool));
    }

    /** Those of this node's failbacks that a peer may continue. What applies to this node alone is left out. */
    public Map<String, List<FailbackProgress>> forPeers(Map<String, List<FailbackProgress>> failbacks) {
        Set<String> ownHolds = active().stream()
                .filter(active -> decisions.defaultScope() == OverrideScope.NODE
                        || !(active.decision().shared() || active.decision().unused()))
                .map(active -> active.applied().pool())
                .collect(Collectors.toSet());
        Map<String, List<FailbackProgress>> common = new HashMap<>(failbacks);
        common.keySet().removeIf(pool -> ownHolds.contains(pool) || overrides.closesLocally(pool));
        return common;
    }

    /** Writes what the pools have changed. Call it under the lock of the decisions. */
    void copyOut() {
        Map<RecordKey, FailbackHold> now =
                health.monitor().holds().stream().collect(Collectors.toMap(HoldRecord::key, hold -> hold));
        Map<RecordKey, FailbackHold> before = Map.copyOf(copied);
        changed(now, before).forEach(hold -> write(hold, before.get(HoldRecord.key(hold)), false));
        missing(now, before).forEach(hold -> write(hold, hold, true));
    }

    private void write(FailbackHold hold, @Nullable FailbackHold before, boolean ended) {
        RecordKey key = HoldRecord.key(hold);
        if (!Objects.equals(before, copied.get(key))) {
            // An earlier write of this round has brought in a change of a peer.
            return;
        }
        Decision known = decisions.view().active(key);
        boolean sameState = before != null && before.confirmed() && before.parts() == hold.parts();
        OverrideScope scope = known != null && (ended || sameState) ? known.scope() : decisions.defaultScope();
        // What follows from a drain of this node alone must not move the traffic of the others.
        if ((!hold.confirmed() && !ended) || overrides.closesLocally(hold.pool())) {
            scope = OverrideScope.NODE;
        }
        copied.compute(key, (_, _) -> ended ? null : hold);
        String reason = ended ? "no later tier serves" : "tier " + hold.tier() + " failed over, and failback is manual";
        decisions.write(
                scope,
                hold.confirmed() || ended ? decisions.automatic(reason) : decisions.unused(reason),
                List.of(ended ? Edit.clear(key) : Edit.set(key, HoldRecord.value(hold), null)));
    }

    private void copyIn(DecisionView view) {
        Map<RecordKey, FailbackHold> now = view.active(HoldRecord.KIND).stream()
                .map(HoldRecord::parse)
                .filter(Objects::nonNull)
                .collect(Collectors.toMap(HoldRecord::key, hold -> hold, (_, later) -> later));
        List<FailbackHold> set = changed(now, copied);
        List<FailbackHold> removed = missing(now, copied);
        if (!set.isEmpty() || !removed.isEmpty()) {
            copied.clear();
            copied.putAll(now);
            String why = set.isEmpty()
                    ? "let back by " + view.cause(HoldRecord.key(removed.getFirst()))
                    : "held by " + view.cause(HoldRecord.key(set.getFirst()));
            health.monitor().changeHolds(set, removed, why);
        }
        List<Decision> failbacks = view.active(FAILBACK);
        failbacks.stream()
                .filter(failback -> !failbacksDone.contains(failback))
                .filter(failback ->
                        appliedTo(failback.key().subject()).findAny().isEmpty())
                .forEach(failback -> health.failBack(failback.key().subject(), failback.origin()));
        failbacksDone = Set.copyOf(failbacks);
    }

    private static List<FailbackHold> changed(Map<RecordKey, FailbackHold> now, Map<RecordKey, FailbackHold> before) {
        return now.values().stream()
                .filter(hold -> !hold.equals(before.get(HoldRecord.key(hold))))
                .toList();
    }

    private static List<FailbackHold> missing(Map<RecordKey, FailbackHold> now, Map<RecordKey, FailbackHold> before) {
        return before.values().stream()
                .filter(hold -> !now.containsKey(HoldRecord.key(hold)))
                .toList();
    }
}

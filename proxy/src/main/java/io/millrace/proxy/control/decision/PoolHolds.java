package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.healthcheck.pool.FailbackHold.Applied;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
        Map<RecordKey, Applied> byKey = applied();
        Set<Map.Entry<String, Integer>> listed = new HashSet<>();
        List<Active> active = new ArrayList<>();
        for (Decision decision : decisions.view().active(HoldRecord.KIND)) {
            Applied applied = byKey.get(decision.key());
            if (applied != null && listed.add(Map.entry(applied.pool(), applied.tier()))) {
                active.add(new Active(applied, decision));
            }
        }
        return active;
    }

    private Map<RecordKey, Applied> applied() {
        return health.monitor().appliedHolds().stream()
                .collect(Collectors.toMap(each -> HoldRecord.key(each.hold()), each -> each, (first, _) -> first));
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
                throw new DecisionRefusedException(
                        appliedTo(pool).findAny().isPresent()
                                ? "the held tier has no healthy endpoint; fail back once it has"
                                : "no tier of this pool is waiting for failback");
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
        common.keySet().removeIf(pool -> ownHolds.contains(pool) || overrides.closes(pool, OverrideScope.NODE));
        return common;
    }

    /** The records that are written together. */
    private record Batch(OverrideScope scope, boolean confirmed, String reason) {}

    private void copyOut() {
        Map<RecordKey, FailbackHold> now =
                health.monitor().holds().stream().collect(Collectors.toMap(HoldRecord::key, hold -> hold));
        Map<RecordKey, Applied> applied = applied();
        Map<Batch, List<RecordKey>> batches = new LinkedHashMap<>();
        Map<RecordKey, FailbackHold> before = Map.copyOf(copied);
        Stream.concat(changed(now, before).stream(), missing(now, before).stream())
                .map(HoldRecord::key)
                .forEach(key -> batches.computeIfAbsent(
                                batch(key, now.get(key), applied.get(key)), _ -> new ArrayList<>())
                        .add(key));
        batches.forEach((batch, keys) -> {
            // An earlier batch may have brought in the change of a peer.
            keys.removeIf(key -> !Objects.equals(before.get(key), copied.get(key)));
            keys.forEach(key -> copied.compute(key, (_, _) -> now.get(key)));
            decisions.write(
                    batch.scope(),
                    batch.confirmed() ? decisions.automatic(batch.reason()) : decisions.unused(batch.reason()),
                    keys.stream().map(key -> HoldRecord.edit(key, now.get(key))).toList());
        });
    }

    private Batch batch(RecordKey key, @Nullable FailbackHold hold, @Nullable Applied applied) {
        Decision known = decisions.view().active(key);
        OverrideScope knownScope = known == null ? OverrideScope.NODE : known.scope();
        if (hold == null) {
            return new Batch(knownScope, true, "no later tier serves");
        }
        // A failover that an override has caused has the scope of that override, and needs no client.
        boolean closed = applied != null && applied.closed();
        boolean local = closed && overrides.closes(hold.pool(), OverrideScope.NODE);
        boolean confirmed =
                hold.confirmed() || (closed && !local && overrides.closes(hold.pool(), OverrideScope.CLUSTER));
        FailbackHold before = copied.get(key);
        OverrideScope scope = local || !confirmed ? OverrideScope.NODE : decisions.defaultScope();
        return new Batch(
                before != null && before.confirmed() && before.parts() == hold.parts() ? knownScope : scope,
                confirmed,
                "tier " + hold.tier() + " failed over, and failback is manual");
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
                    ? "failback by " + view.cause(HoldRecord.key(removed.getFirst()))
                    : "held by " + view.cause(HoldRecord.key(set.getFirst()));
            health.changeHolds(set, removed, why);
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

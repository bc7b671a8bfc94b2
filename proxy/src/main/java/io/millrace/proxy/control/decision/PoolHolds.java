package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.FailbackHold;
import io.millrace.healthcheck.tier.FailbackProgress;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The failback holds of pools with {@code failback: manual}, and the operator's failback, as decisions.
 *
 * <p>A node may be the only one that cannot reach a tier. So it begins or ends a hold for the cluster only once the tier
 * that took over has accepted one of its clients.
 */
@NullMarked
public final class PoolHolds {

    /* Subject: POOL/TIER. Value: the share that the tier keeps, then its servers, separated by spaces. */
    private static final RecordKind HOLD = new RecordKind("hold");

    /* Subject: POOL. It also ends hold-downs and holds without a record. */
    private static final RecordKind FAILBACK = new RecordKind("failback");

    /** A hold that applies, and the decision behind it. */
    public record Active(FailbackHold hold, Decision decision) {}

    private final Decisions decisions;
    private final NodeHealth health;
    private final PoolOverrides overrides;
    private final NodeConditions peers;

    /** The latest report of each tier, on its way from the health loop. */
    private final Map<RecordKey, FailbackHold> reported = new ConcurrentHashMap<>();

    /** Shared holds that this node would end or loosen, each with the decision that it would replace. */
    private final Map<RecordKey, Active> loosened = new HashMap<>();

    private final TierUse use = new TierUse();
    private Collection<Pool> pools = List.of();
    private Set<String> udpPools = Set.of();
    private volatile List<Active> applied = List.of();
    private Set<Decision> failbacksDone = Set.of();

    public PoolHolds(Decisions decisions, NodeHealth health, PoolOverrides overrides, NodeConditions peers) {
        this.peers = peers;
        this.decisions = decisions;
        this.health = health;
        this.overrides = overrides;
        decisions.follow(this::apply);
        health.onHold(this::onReported);
    }

    /** Oldest first. */
    public List<Active> active() {
        return applied;
    }

    /** Returns traffic to the healthy tiers of a pool that wait for it. */
    public CompletableFuture<Delivery> failBack(String pool, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        decisions.guarded(this::shareUsed);
        return decisions.change(scope, origin, view -> {
            List<Edit> edits = new ArrayList<>();
            for (int tier : health.releasableTiers(pool)) {
                Decision hold = view.active(key(pool, tier));
                if (scope == OverrideScope.NODE && hold != null && hold.shared()) {
                    throw DecisionRefusedException.appliesToCluster("the failback hold");
                }
                edits.add(Edit.clear(key(pool, tier)));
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

    private void onReported(FailbackHold hold) {
        RecordKey key = key(hold.pool(), hold.tier());
        if ((hold.ended() || decisions.keepsHolds()) && reported.put(key, hold) == null) {
            decisions.execute(() -> write(key));
        }
    }

    private void write(RecordKey key) {
        FailbackHold hold = reported.remove(key);
        Decision known = decisions.view().active(key);
        if (hold == null || (hold.ended() && known == null)) {
            return;
        }
        use.sample(pools, udpPools, decisions.nowNanos());
        loosened.remove(key);
        FailbackHold recorded = known == null ? null : parse(known);
        if (known != null && known.shared() && recorded != null && hold.parts() > recorded.parts()) {
            if (heldTierIsUsed(hold)) {
                record(hold, known);
            } else {
                loosened.put(key, new Active(hold, known));
            }
        } else if (!decisions.inCluster()
                || hold.ended()
                || overrides.closesLocally(hold.pool())
                || followsSharedOverride(hold)
                || backupIsUsed(hold)
                || (known != null && !known.shared() && !known.unused())) {
            record(hold, known);
        } else {
            decisions.write(OverrideScope.NODE, decisions.unused(reason(hold)), List.of(edit(hold)));
        }
    }

    private void record(FailbackHold hold, @Nullable Decision known) {
        OverrideScope scope = known != null && hold.ended() ? known.scope() : decisions.defaultScope();
        // What follows from a drain of this node alone must not move the traffic of the others.
        if (overrides.closesLocally(hold.pool())) {
            scope = OverrideScope.NODE;
        }
        decisions.write(scope, decisions.automatic(reason(hold)), List.of(edit(hold)));
    }

    private static String reason(FailbackHold hold) {
        return hold.ended() ? "the later tiers failed" : "tier " + hold.tier() + " failed over, and failback is manual";
    }

    private static Edit edit(FailbackHold hold) {
        RecordKey key = key(hold.pool(), hold.tier());
        return hold.ended()
                ? Edit.clear(key)
                : Edit.set(key, hold.parts() + " " + String.join(" ", hold.servers()), null);
    }

    /** Whether an operator has taken the tier out on all nodes, and this node has seen none of its endpoints fail. */
    private boolean followsSharedOverride(FailbackHold hold) {
        return overrides.closes(hold.pool(), OverrideScope.CLUSTER)
                && pools.stream()
                        .filter(pool -> pool.name().equals(hold.pool()))
                        .flatMap(pool ->
                                pool.endpoints().stream().filter(endpoint -> pool.tierOf(endpoint) == hold.tier()))
                        .noneMatch(endpoint ->
                                endpoint.outage().down() || endpoint.passOver().passedOver(decisions.nowNanos()));
    }

    private boolean backupIsUsed(FailbackHold hold) {
        return use.any(hold.pool(), tier -> tier > hold.tier());
    }

    private boolean heldTierIsUsed(FailbackHold hold) {
        return use.any(hold.pool(), tier -> tier == hold.tier());
    }

    /**
     * Shares what clients have used since the last call. Call it several times a second, under the lock of the decisions.
     *
     * @param failbacks as {@link NodeHealth#failbacks}
     * @return the pools with an unused hold that a peer contradicts
     */
    public Set<String> review(
            Collection<Pool> present, Set<String> presentUdp, Map<String, List<FailbackProgress>> failbacks) {
        pools = present;
        udpPools = presentUdp;
        use.sample(pools, udpPools, decisions.nowNanos());
        for (Active change : List.copyOf(loosened.values())) {
            FailbackHold hold = change.hold();
            FailbackProgress progress = progress(failbacks, hold);
            boolean stands = change.decision()
                            .equals(decisions.view().active(change.decision().key()))
                    && (progress == null || progress.parts() >= hold.parts());
            if (!stands || heldTierIsUsed(hold)) {
                loosened.remove(change.decision().key());
                if (stands) {
                    record(hold, change.decision());
                }
            }
        }
        shareUsed();
        return applied.stream()
                .filter(active ->
                        active.decision().unused() && isContradicted(active.hold(), progress(failbacks, active.hold())))
                .map(active -> active.hold().pool())
                .collect(Collectors.toSet());
    }

    private void shareUsed() {
        use.sample(pools, udpPools, decisions.nowNanos());
        applied.stream()
                .filter(active -> active.decision().unused() && backupIsUsed(active.hold()))
                .forEach(active -> record(active.hold(), null));
    }

    /** Those of this node's failbacks that a peer may continue. What applies to this node alone is left out. */
    public Map<String, List<FailbackProgress>> forPeers(Map<String, List<FailbackProgress>> failbacks) {
        Map<String, List<FailbackProgress>> common = new HashMap<>(failbacks);
        common.keySet().removeIf(overrides::closesLocally);
        common.replaceAll((pool, tiers) -> tiers.stream()
                .filter(tier -> tier.phase() != FailbackProgress.Phase.OPERATOR || isForCluster(key(pool, tier.tier())))
                .toList());
        return common;
    }

    private boolean isForCluster(RecordKey key) {
        Decision hold = decisions.view().active(key);
        return decisions.defaultScope() == OverrideScope.CLUSTER && (hold == null || hold.shared() || hold.unused());
    }

    private static @Nullable FailbackProgress progress(
            Map<String, List<FailbackProgress>> failbacks, FailbackHold hold) {
        return FailbackProgress.of(hold.tier(), failbacks.getOrDefault(hold.pool(), List.of()));
    }

    private boolean isContradicted(FailbackHold hold, @Nullable FailbackProgress here) {
        return decisions.defaultScope() == OverrideScope.CLUSTER
                && here != null
                && here.phase() == FailbackProgress.Phase.OPERATOR
                && peers.anyContradicts(peer -> {
                    FailbackProgress there = peer.failback(hold.pool(), hold.tier());
                    return peer.serves(hold.pool()) && (there == null || there.parts() > hold.parts());
                });
    }

    /** Has pools forget their failovers, with the holds that no client has used. See {@link NodeHealth#restart}. */
    public void restart(Map<String, List<FailbackProgress>> restarted) {
        List<Edit> unused = applied.stream()
                .filter(active -> active.decision().unused()
                        && restarted.containsKey(active.hold().pool()))
                .map(active -> Edit.clear(active.decision().key()))
                .toList();
        decisions.write(OverrideScope.NODE, decisions.automatic("no client has used the backup"), unused);
        health.restart(restarted);
        reported.values().removeIf(hold -> restarted.containsKey(hold.pool()));
        loosened.values().removeIf(change -> restarted.containsKey(change.hold().pool()));
    }

    private void apply(DecisionView view) {
        List<Active> before = applied;
        List<Active> next = new ArrayList<>();
        for (Decision decision : view.active(HOLD)) {
            FailbackHold hold = parse(decision);
            if (hold != null) {
                next.add(new Active(hold, decision));
            }
        }
        applied = List.copyOf(next);
        Map<String, List<Active>> byPool = next.stream()
                .collect(Collectors.groupingBy(active -> active.hold().pool()));
        Set<Active> began = new HashSet<>(next);
        before.forEach(began::remove);
        began.forEach(
                active -> impose(active, byPool, "held by " + active.decision().origin()));
        for (Active active : before) {
            RecordKey key = active.decision().key();
            if (view.active(key) == null) {
                impose(active, byPool, "let back by " + view.cause(key));
            }
        }
        List<Decision> failbacks = view.active(FAILBACK);
        failbacks.stream()
                .filter(failback -> !failbacksDone.contains(failback))
                .filter(failback -> !byPool.containsKey(failback.key().subject()))
                .forEach(failback -> health.failBack(failback.key().subject(), failback.origin()));
        failbacksDone = Set.copyOf(failbacks);
    }

    private void impose(Active changed, Map<String, List<Active>> byPool, String why) {
        String pool = changed.hold().pool();
        List<Active> holds = byPool.getOrDefault(pool, List.of());
        health.setHolds(
                pool,
                holds.stream().map(Active::hold).toList(),
                holds.stream().anyMatch(active -> active.decision().shared()),
                why);
    }

    private static @Nullable FailbackHold parse(Decision decision) {
        String subject = decision.key().subject();
        int slash = subject.lastIndexOf('/');
        List<String> words = Arrays.asList(decision.value().split(" ", -1));
        try {
            return new FailbackHold(
                    subject.substring(0, Math.max(0, slash)),
                    Integer.parseInt(subject.substring(slash + 1)),
                    Integer.parseInt(words.get(0)),
                    words.subList(1, words.size()));
        } catch (IllegalArgumentException unknown) {
            return null;
        }
    }

    private static RecordKey key(String pool, int tier) {
        return HOLD.key(pool + "/" + tier);
    }
}

package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * State and weight overrides of endpoints and zones, as decisions.
 *
 * <p>An override follows its pool through a rename, and its endpoint into another zone. What applies is a function of
 * the records and this node's pools, whatever the order in which the records arrived.
 */
@NullMarked
public final class PoolOverrides {

    /** An override that applies, and the decision behind it. */
    public record Active(AdminOverride override, Decision decision) {}

    private final Decisions decisions;
    private final NodeHealth health;
    private volatile List<Active> applied = List.of();

    /** The old names of renamed pools by their new ones, while health checks still know the old. */
    private Map<String, String> leaving = Map.of();

    private List<AdminOverride> sent = List.of();

    public PoolOverrides(Decisions decisions, NodeHealth health) {
        this.decisions = decisions;
        this.health = health;
        decisions.follow(this::apply);
    }

    /** Oldest first. Includes those of endpoints and zones that this node does not have. */
    public List<Active> active() {
        return applied;
    }

    /** What this node calls the pool that has this name on a peer. They differ while the nodes rename it. */
    public String localName(String pool) {
        return decisions
                .view()
                .overrides(OverrideScope.CLUSTER, decisions.pools())
                .localName(pool);
    }

    /** Takes the pools of the next file. Both names of a renamed pool have its overrides until {@link #onSwitched}. */
    public void beforeSwitch(PoolIdentities next) {
        decisions.guarded(() -> {
            if (!next.equals(decisions.pools())) {
                leaving = decisions.pools().successorsIn(next).entrySet().stream()
                        .filter(rename -> !next.names().contains(rename.getKey()))
                        .collect(Collectors.toMap(Map.Entry::getValue, Map.Entry::getKey));
                decisions.movePools(next);
            }
        });
    }

    /** Call it when the pools of {@link #beforeSwitch} are active. */
    public void onSwitched() {
        decisions.guarded(() -> {
            leaving = Map.of();
            apply(decisions.view());
        });
    }

    /** Sets the overrides of one call, which share their origin. */
    public CompletableFuture<Delivery> set(List<AdminOverride> next, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, next.get(0).origin(), view -> plan(next, scope));
    }

    private List<Edit> plan(List<AdminOverride> next, OverrideScope scope) throws DecisionRefusedException {
        Set<OverrideKey> remaining = targets(health.preview(next).orElseThrow(DecisionRefusedException::tooMany));
        Set<OverrideKey> named = targets(next);
        List<Edit> edits = new ArrayList<>();
        for (Active known : applied) {
            OverrideKey key = OverrideKey.of(known.override());
            if (remaining.contains(key.target())) {
                continue;
            }
            boolean outOfScope = scope == OverrideScope.NODE && known.decision().shared();
            if (outOfScope && named.contains(key.target())) {
                throw DecisionRefusedException.appliesToCluster(
                        "the override of " + key.recordKey().subject());
            }
            if (!outOfScope && !named.contains(key.target())) {
                edits.add(Edit.clear(known.decision().key()));
            }
        }
        for (AdminOverride override : next) {
            OverrideKey key = OverrideKey.of(override);
            edits.add(
                    remaining.contains(key.target())
                            ? Edit.set(key.recordKey(), value(override), override.untilOrNull())
                            : Edit.clear(key.recordKey()));
        }
        return edits;
    }

    private static Set<OverrideKey> targets(List<AdminOverride> overrides) {
        return overrides.stream().map(each -> OverrideKey.of(each).target()).collect(Collectors.toSet());
    }

    /**
     * Clears the state of zones, or the state and the weight of endpoints: of all, or if it refuses of none. Overrides
     * of other scopes stay.
     *
     * @param required whether it refuses if none of the targets has an override
     */
    public CompletableFuture<Delivery> clear(
            List<Scope> targets, boolean required, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, origin, view -> {
            List<Edit> edits = new ArrayList<>();
            for (Scope target : targets) {
                List<RecordKey> keys = keysOf(target);
                if (keys.stream().anyMatch(key -> view.active(key) != null)) {
                    edits.addAll(Edit.clearAll(keys, scope, view));
                }
            }
            if (edits.isEmpty() && required) {
                throw new DecisionRefusedException("there is no override");
            }
            return edits;
        });
    }

    private List<RecordKey> keysOf(Scope target) {
        Stream<RecordKey> known = applied.stream()
                .filter(active -> active.override().scope().target().equals(target.target()))
                .map(active -> active.decision().key());
        Stream<RecordKey> named = Stream.of(OverrideKey.STATE, OverrideKey.WEIGHT)
                .filter(kind -> target.member() != null || kind.equals(OverrideKey.STATE))
                .map(kind -> new OverrideKey(kind, target).recordKey());
        return Stream.concat(known, named).distinct().toList();
    }

    /** Whether an override of this scope takes an endpoint or a zone of this pool out of service. */
    boolean closes(String pool, OverrideScope scope) {
        return applied.stream()
                .filter(active -> active.decision().scope() == scope)
                .map(Active::override)
                .filter(override -> override.closes() || Integer.valueOf(0).equals(override.weight()))
                .anyMatch(override -> override.scope().pool() == null
                        || override.scope().pool().equals(pool));
    }

    private void apply(DecisionView view) {
        List<Active> next = effective(view, decisions.pools());
        List<AdminOverride> overrides = new ArrayList<>();
        for (Active active : next) {
            AdminOverride override = active.override();
            overrides.add(override);
            String oldName = override.scope().pool() == null
                    ? null
                    : leaving.get(override.scope().pool());
            if (oldName != null) {
                overrides.add(new AdminOverride(
                        override.scope().inPool(oldName),
                        override.state(),
                        override.weight(),
                        override.origin(),
                        override.lasting()));
            }
        }
        if (!overrides.equals(sent)) {
            health.setOverrides(overrides, cause(next, view));
            sent = overrides;
        }
        applied = next;
    }

    private String cause(List<Active> next, DecisionView view) {
        Set<Active> before = new HashSet<>(applied);
        Set<Active> after = new HashSet<>(next);
        return Stream.concat(before.stream(), after.stream())
                .filter(active -> before.contains(active) != after.contains(active))
                .map(active -> active.decision().key())
                .max(Comparator.comparingLong(view::version))
                .map(view::cause)
                .orElse("");
    }

    /** An active override of the node hides an earlier one of the cluster, as in {@link DecisionView}. */
    static List<Active> effective(DecisionView view, PoolIdentities pools) {
        OverrideRecords ofCluster = view.overrides(OverrideScope.CLUSTER, pools);
        Map<OverrideKey, Active> effective = new HashMap<>();
        for (OverrideScope scope : List.of(OverrideScope.CLUSTER, OverrideScope.NODE)) {
            for (OverrideRecords.Entry entry : view.overrides(scope, pools).current()) {
                Decision decision = new Decision(entry.record(), scope);
                AdminOverride override = parse(entry.local(), decision);
                if (override != null && ofCluster.laterThan(entry) == null) {
                    effective.put(entry.local().target(), new Active(override, decision));
                }
            }
        }
        return effective.values().stream()
                .sorted(Comparator.comparing(active -> active.decision().record(), SharedRecord.ORDER))
                .toList();
    }

    /** Null for a value that a later version wrote. */
    private static @Nullable AdminOverride parse(OverrideKey key, Decision decision) {
        Scope scope = key.scope();
        Origin origin = decision.origin();
        Instant until = decision.until();
        Duration lasting = until == null ? null : Duration.between(origin.at(), until);
        try {
            return OverrideKey.STATE.matches(decision)
                    ? new AdminOverride(
                            scope, AdminState.valueOf(decision.value().toUpperCase(Locale.ROOT)), null, origin, lasting)
                    : new AdminOverride(scope, null, Integer.valueOf(decision.value()), origin, lasting);
        } catch (IllegalArgumentException unknown) {
            return null;
        }
    }

    private static String value(AdminOverride override) {
        return override.state() == null
                ? override.weight().toString()
                : override.state().name().toLowerCase(Locale.ROOT);
    }
}

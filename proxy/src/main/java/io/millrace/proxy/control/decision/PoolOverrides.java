package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * State and weight overrides of endpoints and zones, as decisions.
 *
 * <p>The node that takes a call works out which other overrides it ends, and writes tombstones for them. What applies
 * is then a function of the records alone, whatever the order in which they arrived.
 */
@NullMarked
public final class PoolOverrides {

    /* Subjects: POOL/ZONE/ENDPOINT, POOL/ZONE, or ZONE for all pools. */
    private static final RecordKind STATE = new RecordKind("state");
    private static final RecordKind WEIGHT = new RecordKind("weight");

    /** An override that applies, and the decision behind it. */
    public record Active(AdminOverride override, Decision decision) {}

    private final Decisions decisions;
    private final NodeHealth health;
    private volatile List<Active> applied = List.of();

    public PoolOverrides(Decisions decisions, NodeHealth health) {
        this.decisions = decisions;
        this.health = health;
        decisions.follow(this::apply);
    }

    /** Oldest first. Includes those of endpoints and zones that this node does not have. */
    public List<Active> active() {
        return applied;
    }

    /** Sets the overrides of one call, which share their target and origin. */
    public CompletableFuture<Delivery> set(List<AdminOverride> next, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, next.get(0).origin(), view -> plan(next, scope));
    }

    private List<Edit> plan(List<AdminOverride> next, OverrideScope scope) throws DecisionRefusedException {
        Set<RecordKey> remaining = health.preview(next).orElseThrow(DecisionRefusedException::tooMany).stream()
                .map(PoolOverrides::key)
                .collect(Collectors.toSet());
        Set<RecordKey> named = next.stream().map(PoolOverrides::key).collect(Collectors.toSet());
        List<Edit> edits = new ArrayList<>();
        for (Active known : applied) {
            RecordKey key = known.decision().key();
            if (remaining.contains(key)) {
                continue;
            }
            boolean outOfScope = scope == OverrideScope.NODE && known.decision().shared();
            if (outOfScope && (named.contains(key) || next.stream().noneMatch(PoolOverrides::closes))) {
                throw DecisionRefusedException.appliesToCluster("the override of " + key.subject());
            }
            if (!outOfScope && !named.contains(key)) {
                edits.add(Edit.clear(key));
            }
        }
        for (AdminOverride override : next) {
            RecordKey key = key(override);
            edits.add(
                    remaining.contains(key) ? Edit.set(key, value(override), override.untilOrNull()) : Edit.clear(key));
        }
        return edits;
    }

    /** Clears the state and the weight of an endpoint. */
    public CompletableFuture<Delivery> clear(Scope target, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(
                scope,
                origin,
                view -> Edit.clearAll(List.of(STATE.key(subject(target)), WEIGHT.key(subject(target))), scope, view));
    }

    /** Whether this node alone takes an endpoint or a zone of this pool out of service. */
    boolean closesLocally(String pool) {
        return closes(pool, OverrideScope.NODE);
    }

    boolean closes(String pool, OverrideScope scope) {
        return applied.stream()
                .filter(active -> active.decision().scope() == scope)
                .map(Active::override)
                .filter(override -> closes(override) || Integer.valueOf(0).equals(override.weight()))
                .anyMatch(override -> override.scope().pool() == null
                        || override.scope().pool().equals(pool));
    }

    private void apply(DecisionView view) {
        List<Active> next = effective(view);
        if (next.equals(applied)) {
            return;
        }
        Set<Active> before = new HashSet<>(applied);
        Set<Active> after = new HashSet<>(next);
        String cause = Stream.concat(before.stream(), after.stream())
                .filter(active -> before.contains(active) != after.contains(active))
                .map(active -> active.decision().key())
                .max(Comparator.comparingLong(view::version))
                .map(view::cause)
                .orElse("");
        health.setOverrides(next.stream().map(Active::override).toList(), cause);
        applied = next;
    }

    static List<Active> effective(DecisionView view) {
        List<Active> effective = new ArrayList<>();
        for (Decision decision : view.active()) {
            AdminOverride override = parse(decision);
            if (override != null && !superseded(override, decision.record().version(), view)) {
                effective.add(new Active(override, decision));
            }
        }
        return List.copyOf(effective);
    }

    /* A later call on a zone ends the narrower exceptions, also those that its node had not seen. */
    private static boolean superseded(AdminOverride override, long version, DecisionView view) {
        Scope scope = override.scope();
        if (scope.pool() == null || (scope.member() != null && override.state() != AdminState.READY)) {
            return false;
        }
        String zone = scope.member() == null
                ? scope.zone()
                : scope.member().substring(0, scope.member().indexOf('/'));
        return Stream.of(Scope.ofZoneInAllPools(zone), Scope.ofZone(scope.pool(), zone))
                .anyMatch(wider -> view.version(STATE.key(subject(wider))) > version);
    }

    /** Null for another kind of record, or for a value that a later version wrote. */
    private static @Nullable AdminOverride parse(Decision decision) {
        if (!STATE.matches(decision) && !WEIGHT.matches(decision)) {
            return null;
        }
        String[] parts = decision.key().subject().split("/", 3);
        Scope scope = switch (parts.length) {
            case 1 -> Scope.ofZoneInAllPools(parts[0]);
            case 2 -> Scope.ofZone(parts[0], parts[1]);
            default -> Scope.ofMember(parts[0], parts[1] + "/" + parts[2]);
        };
        Origin origin = decision.origin();
        Instant until = decision.until();
        Duration lasting = until == null ? null : Duration.between(origin.at(), until);
        try {
            return STATE.matches(decision)
                    ? new AdminOverride(
                            scope, AdminState.valueOf(decision.value().toUpperCase(Locale.ROOT)), null, origin, lasting)
                    : new AdminOverride(scope, null, Integer.valueOf(decision.value()), origin, lasting);
        } catch (IllegalArgumentException unknown) {
            return null;
        }
    }

    private static RecordKey key(AdminOverride override) {
        return (override.state() == null ? WEIGHT : STATE).key(subject(override.scope()));
    }

    private static String subject(Scope scope) {
        return (scope.pool() == null ? "" : scope.pool() + "/")
                + (scope.member() == null ? scope.zone() : scope.member());
    }

    private static String value(AdminOverride override) {
        return override.state() == null
                ? override.weight().toString()
                : override.state().name().toLowerCase(Locale.ROOT);
    }

    private static boolean closes(AdminOverride override) {
        return override.state() != null && override.state() != AdminState.READY;
    }
}

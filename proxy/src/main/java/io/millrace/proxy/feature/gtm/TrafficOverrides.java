package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The traffic manager's forced addresses and pinned policies, as decisions. They wait for a manager if there is none. */
@NullMarked
public final class TrafficOverrides {

    /* Subjects: POOL/ADDRESS and SERVICE/POLICY. A part is empty for all. */
    private static final RecordKind ADDRESS = new RecordKind("dns-address");
    private static final RecordKind POLICY = new RecordKind("dns-policy");

    private final Decisions decisions;
    private @Nullable TrafficManager manager;
    private Map<OverrideTarget, TrafficOverride> applied = Map.of();

    public TrafficOverrides(Decisions decisions) {
        this.decisions = decisions;
        decisions.follow(this::apply);
    }

    /** Gives the overrides to this manager from now on; null for none. Call it before the manager's commit. */
    public void attach(@Nullable TrafficManager next) {
        decisions.refreshAfter(() -> {
            applied = Objects.equals(next, manager) ? applied : Map.of();
            manager = next;
        });
    }

    public CompletableFuture<Delivery> set(TrafficOverride override, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        Edit edit = Edit.set(key(override.target()), override.setting().toString(), override.until());
        return decisions.change(decisions.scope(requested), override.origin(), view -> List.of(edit));
    }

    public CompletableFuture<Delivery> clear(OverrideTarget target, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, origin, view -> Edit.clearAll(List.of(key(target)), scope, view));
    }

    /** The decision behind the override of exactly this target. */
    public @Nullable Decision decision(OverrideTarget target) {
        return decisions.view().active(key(target));
    }

    /** Whether this node has overrides that the others lack. */
    static boolean anyLocal(DecisionView view) {
        return view.active().stream().anyMatch(decision -> !decision.shared() && parse(decision) != null);
    }

    private void apply(DecisionView view) {
        if (manager == null) {
            return;
        }
        Map<OverrideTarget, TrafficOverride> next = new LinkedHashMap<>();
        for (Decision decision : view.active()) {
            TrafficOverride override = parse(decision);
            if (override != null) {
                next.put(override.target(), override);
            }
        }
        if (next.equals(applied)) {
            return;
        }
        // The manager ends expired overrides by itself.
        for (OverrideTarget target : applied.keySet()) {
            Origin clearedBy = next.containsKey(target) ? null : view.changedBy(key(target));
            if (clearedBy != null) {
                manager.clearOverride(target, clearedBy);
            }
        }
        manager.setOverrides(next.values().stream()
                .filter(override -> !override.equals(applied.get(override.target())))
                .toList());
        applied = next;
    }

    /** Null for another kind of record, or for a value that a later version wrote. */
    private static @Nullable TrafficOverride parse(Decision decision) {
        if (!ADDRESS.matches(decision) && !POLICY.matches(decision)) {
            return null;
        }
        String[] parts = decision.key().subject().split("/", 2);
        String narrower = parts.length < 2 || parts[1].isEmpty() ? null : parts[1];
        try {
            OverrideTarget target = POLICY.matches(decision)
                    ? new OverrideTarget.Policies(parts[0], narrower)
                    : new OverrideTarget.Addresses(parts[0].isEmpty() ? null : parts[0], narrower);
            TrafficOverride.Setting setting =
                    TrafficOverride.Setting.valueOf(decision.value().toUpperCase(Locale.ROOT));
            return new TrafficOverride(target, setting, decision.origin(), decision.until());
        } catch (IllegalArgumentException unknown) {
            return null;
        }
    }

    private static RecordKey key(OverrideTarget target) {
        if (target instanceof OverrideTarget.Addresses addresses) {
            return ADDRESS.key(subject(addresses.pool(), addresses.address()));
        }
        OverrideTarget.Policies policies = (OverrideTarget.Policies) target;
        return POLICY.key(subject(policies.service(), policies.policy()));
    }

    static String subject(@Nullable String wider, @Nullable String narrower) {
        return Objects.requireNonNullElse(wider, "") + "/" + Objects.requireNonNullElse(narrower, "");
    }
}

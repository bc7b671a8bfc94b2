package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficEvent.Kind;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.Health;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the events that lead from one answer table to the next. */
@NullMarked
final class StatusChanges {
    private static final int MAX_CAUSES = 12;

    private final AnswerTable before;
    private final Map<PolicyId, String> releases;
    private final boolean reloaded;
    private final List<TrafficEvent> events = new ArrayList<>();
    /** The causes of the changes of pools, by pool name. Many policies share them. */
    private final Map<String, List<String>> poolCauses = new HashMap<>();

    private StatusChanges(AnswerTable before, AnswerTable after, Map<PolicyId, String> releases) {
        this.before = before;
        this.releases = releases;
        this.reloaded = !before.catalog().equals(after.catalog());
    }

    /** {@code releases} says why the holds that ended between the tables did so. */
    static List<TrafficEvent> between(AnswerTable before, AnswerTable after, Map<PolicyId, String> releases) {
        StatusChanges changes = new StatusChanges(before, after, releases);
        after.pools().forEach(changes::comparePool);
        changes.comparePolicies(after.policies());
        return changes.events;
    }

    private void comparePool(AddressPoolStatus pool) {
        AddressPoolStatus old = before.pool(pool.name());
        if (pool.equals(old)) {
            return;
        }
        Map<String, AddressStatus> oldAddresses = new HashMap<>();
        if (old != null) {
            old.addresses()
                    .forEach(address -> oldAddresses.put(address.address().text(), address));
        }
        List<String> causes = new ArrayList<>();
        for (AddressStatus address : pool.addresses()) {
            AddressStatus was = oldAddresses.get(address.address().text());
            compareHealth(pool, was == null ? Health.UNKNOWN : was.verdict().health(), address);
            boolean changed = address.state() != (was == null ? AddressStatus.State.AVAILABLE : was.state());
            if (changed && causes.size() < MAX_CAUSES) {
                causes.add(address.describe());
            }
        }
        boolean wasAvailable = old == null || old.available();
        if (wasAvailable != pool.available()) {
            causes.add(pool.describe());
            poolCauses.put(pool.name(), List.copyOf(causes));
            events.add(new TrafficEvent(
                    wasAvailable ? Kind.POOL_UNAVAILABLE : Kind.POOL_AVAILABLE,
                    pool.name(),
                    pool.name(),
                    availability(wasAvailable),
                    availability(!wasAvailable),
                    afterReload(causes)));
        }
    }

    private void compareHealth(AddressPoolStatus pool, Health was, AddressStatus address) {
        Health now = address.verdict().health();
        Kind kind = kindOf(now);
        if (kind != kindOf(was)) {
            events.add(new TrafficEvent(
                    kind,
                    pool.name(),
                    address.address().text(),
                    was.name(),
                    now.name(),
                    List.of(address.verdict().cause())));
        }
    }

    private static Kind kindOf(Health health) {
        return switch (health) {
            case UP, UNKNOWN -> Kind.ADDRESS_UP;
            case DEGRADED -> Kind.ADDRESS_DEGRADED;
            case DOWN -> Kind.ADDRESS_DOWN;
        };
    }

    private void comparePolicies(List<PolicyStatus> policies) {
        List<PolicyStatus> old = before.policies();
        Map<PolicyId, PolicyStatus> byId = new HashMap<>();
        if (reloaded) {
            old.forEach(policy -> byId.put(policy.id(), policy));
        }
        for (int i = 0; i < policies.size(); i++) {
            PolicyStatus policy = policies.get(i);
            comparePolicy(reloaded ? byId.get(policy.id()) : old.get(i), policy);
        }
    }

    private void comparePolicy(@Nullable PolicyStatus old, PolicyStatus policy) {
        boolean wasDown = old != null && allDown(old);
        if (wasDown != allDown(policy)) {
            Kind kind = wasDown ? Kind.RECOVERED : Kind.ALL_DOWN;
            add(kind, availability(!wasDown), availability(wasDown), old, policy);
        }
        PoolRole was = old == null ? PoolRole.DEFAULT : old.role();
        // With nothing available, the default pools are only a last resort. That is no failback.
        if (was != policy.role() && policy.reason() != PolicyStatus.Reason.ALL_DOWN) {
            Kind kind = was == PoolRole.DEFAULT ? Kind.FAILOVER : Kind.FAILBACK;
            add(kind, was.toString(), policy.role().toString(), old, policy);
        }
    }

    private static boolean allDown(PolicyStatus policy) {
        return !policy.available(PoolRole.DEFAULT) && !policy.available(PoolRole.BACKUP);
    }

    private void add(Kind kind, String from, String to, @Nullable PolicyStatus old, PolicyStatus policy) {
        List<String> causes = new ArrayList<>();
        for (PoolRole role : PoolRole.values()) {
            for (String pool : policy.policy().pools(role)) {
                List<String> ofPool = poolCauses.getOrDefault(pool, List.of());
                if (causes.size() + ofPool.size() <= MAX_CAUSES + 1) {
                    causes.addAll(ofPool);
                }
            }
        }
        if (old != null && old.pin() != null && policy.pin() == null) {
            causes.add("the pin has ended");
        }
        String release = releases.get(policy.id());
        if (release != null) {
            causes.add(release);
        }
        causes.add(policy.describe());
        events.add(new TrafficEvent(kind, policy.id().service(), policy.id().policy(), from, to, afterReload(causes)));
    }

    private List<String> afterReload(List<String> causes) {
        if (reloaded) {
            causes.add(0, "the configuration was loaded");
        }
        return causes;
    }

    private static String availability(boolean available) {
        return available ? "available" : "unavailable";
    }
}

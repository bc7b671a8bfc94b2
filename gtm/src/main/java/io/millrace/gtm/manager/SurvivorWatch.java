package io.millrace.gtm.manager;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.AddressStatus.State;
import io.millrace.gtm.answer.AnswerForecast;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports real failures of the pools that carry the traffic of the policies that a drill affects. */
@NullMarked
final class SurvivorWatch {

    /** More survivors than this keep their usual interval. Their checks are spread over it, so one runs soon anyway. */
    private static final int MAX_WATCHED_CLOSELY = 64;

    private final AddressPoolDrill drill;
    private Set<AddressId> carrying = Set.of();
    private Set<PolicyId> withSurvivor = Set.of();

    SurvivorWatch(AddressPoolDrill drill) {
        this.drill = drill;
    }

    /** Whether an address is checked at its fast interval. DNS has no traffic that would show its failure sooner. */
    boolean watchesClosely(AddressId id) {
        return drill.rehearsal() && carrying.size() <= MAX_WATCHED_CLOSELY && carrying.contains(id);
    }

    /** Compares a new table, which includes the drill, with the previous one. */
    void follow(AnswerTable table) {
        String problem = failedAddress(table);
        Map<String, AddressPoolStatus> pools = new HashMap<>();
        Set<PolicyId> served = new HashSet<>();
        for (PolicyStatus policy : table.policies()) {
            if (!affects(policy)) {
                continue;
            }
            List<AddressPoolStatus> survivors = survivors(policy);
            survivors.forEach(pool -> pools.put(pool.name(), pool));
            if (!survivors.isEmpty()) {
                served.add(policy.id());
            } else if (problem == null && (withSurvivor.contains(policy.id()) || leftWithNothing(policy))) {
                problem = "policy " + policy.id().policy() + " of "
                        + policy.id().service() + " has no other available address pool left";
            }
        }
        withSurvivor = served;
        carrying = new HashSet<>();
        for (AddressPoolStatus pool : pools.values()) {
            pool.addresses().stream()
                    .filter(address -> address.state() == State.AVAILABLE)
                    .forEach(address -> carrying.add(id(pool, address)));
        }
        if (problem != null) {
            drill.onRealFailure().accept(problem);
        }
    }

    /** Only the node that started the drill has checked the plan, against its own health results of that moment. */
    private boolean leftWithNothing(PolicyStatus policy) {
        return !drill.forced()
                && !AnswerForecast.failedAnswers(policy, Set.of()).isEmpty();
    }

    private @Nullable String failedAddress(AnswerTable table) {
        for (AddressPoolStatus pool : table.pools()) {
            for (AddressStatus address : pool.addresses()) {
                boolean failed = address.state() == State.DOWN || address.state() == State.DEGRADED;
                if (failed && carrying.contains(id(pool, address))) {
                    return "in address pool " + pool.name() + ", " + address.describe();
                }
            }
        }
        return null;
    }

    private boolean affects(PolicyStatus policy) {
        return Stream.of(PoolRole.values())
                .flatMap(role -> policy.pools(role).stream())
                .anyMatch(pool -> drill.pools().contains(pool.name()));
    }

    /** The pools that are answered, or will be once the drill's pools are detected as down. */
    private List<AddressPoolStatus> survivors(PolicyStatus policy) {
        List<AddressPoolStatus> active = survivors(policy, policy.role());
        return active.isEmpty()
                ? survivors(policy, policy.role() == PoolRole.DEFAULT ? PoolRole.BACKUP : PoolRole.DEFAULT)
                : active;
    }

    private List<AddressPoolStatus> survivors(PolicyStatus policy, PoolRole role) {
        return policy.pools(role).stream()
                .filter(pool -> pool.available() && !drill.pools().contains(pool.name()))
                .toList();
    }

    private static AddressId id(AddressPoolStatus pool, AddressStatus address) {
        return new AddressId(pool.name(), address.address().text());
    }
}

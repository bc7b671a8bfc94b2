package io.millrace.gtm.answer;

import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.healthcheck.Health;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Predicts the answers of one policy under other conditions, with the selection that the answer table uses. Unlike
 * {@link AnswerTable#with(Conditions)}, it takes no time for the rest of the configuration.
 */
@NullMarked
public final class AnswerForecast {
    private static final AddressHealth LOST = new AddressHealth(Health.DOWN, "assumed lost");

    private AnswerForecast() {}

    /** The policy if all addresses of these pools were down. Overrides, pins and holds stay. */
    public static PolicyStatus without(PolicyStatus policy, Set<String> lostPools) {
        UnaryOperator<AddressPoolStatus> change = pool -> lostPools.contains(pool.name()) ? down(pool) : pool;
        return new PolicyStatus(
                policy.id(),
                policy.policy(),
                policy.group(PoolRole.DEFAULT).with(change),
                policy.group(PoolRole.BACKUP).with(change),
                policy.pin(),
                policy.reason() == PolicyStatus.Reason.HELD);
    }

    /** The policy with all addresses healthy, and without overrides, pins and holds. */
    public static PolicyStatus normal(PolicyStatus policy) {
        UnaryOperator<AddressPoolStatus> change = pool -> AddressPoolStatus.of(pool.pool(), Conditions.NONE);
        return new PolicyStatus(
                policy.id(),
                policy.policy(),
                policy.group(PoolRole.DEFAULT).with(change),
                policy.group(PoolRole.BACKUP).with(change),
                null,
                false);
    }

    /**
     * Each pool's share of the policy's clients, if they pick evenly from an answer. It counts the A answers, or the AAAA
     * answers of a policy without any. Pools that get nothing are left out.
     */
    public static Map<String, Double> shares(PolicyStatus policy) {
        AnswerSet ipv4 = policy.answers(ServiceQuery.Type.A);
        return (ipv4.isEmpty() ? policy.answers(ServiceQuery.Type.AAAA) : ipv4).poolShares();
    }

    /** The answered pools that are in {@code lostPools} or have no working address, in either address family. */
    public static Set<String> failedAnswers(PolicyStatus policy, Set<String> lostPools) {
        Set<String> failed = new HashSet<>();
        Stream.of(ServiceQuery.Type.A, ServiceQuery.Type.AAAA)
                .flatMap(type -> policy.answers(type).members().stream())
                .forEach(member -> failed.add(member.pool().name()));
        Stream.of(PoolRole.values())
                .flatMap(role -> policy.pools(role).stream())
                .filter(pool -> !lostPools.contains(pool.name()) && works(pool))
                .forEach(pool -> failed.remove(pool.name()));
        return failed;
    }

    private static boolean works(AddressPoolStatus pool) {
        return pool.addresses().stream().anyMatch(address -> address.state().compareTo(AddressStatus.State.DOWN) < 0);
    }

    private static AddressPoolStatus down(AddressPoolStatus pool) {
        List<AddressStatus> addresses = pool.addresses().stream()
                .map(address -> new AddressStatus(address.address(), LOST, address.override()))
                .toList();
        long available = addresses.stream()
                .filter(address -> address.state() == AddressStatus.State.AVAILABLE)
                .count();
        return new AddressPoolStatus(pool.pool(), addresses, (int) available);
    }
}

package io.millrace.gtm.answer;

import io.millrace.gtm.answer.AddressStatus.State;
import io.millrace.gtm.answer.AnswerSet.Member;
import io.millrace.gtm.model.PoolAddress;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** The state of a list of pools. All policies that have the same default or backup pools share one instance. */
@NullMarked
final class PoolGroup {
    private final List<AddressPoolStatus> pools;
    private final List<Integer> weights;
    private final boolean available;
    private final Family ipv4;
    private final Family ipv6;

    /**
     * What the group offers in one address family. Host names belong to both families.
     *
     * @param best empty only if the pools have no address of this family, or if it is {@code withheld}
     * @param available whether {@code best} holds available addresses of available pools, and is no last resort
     * @param awaited whether an address of {@code best} waits for its first verdict
     * @param withheld whether other services have all addresses of this family
     */
    record Family(AnswerSet best, boolean available, boolean awaited, boolean withheld) {
        static final Family ABSENT = new Family(AnswerSet.EMPTY, false, false, false);
        static final Family WITHHELD = new Family(AnswerSet.EMPTY, false, false, true);
    }

    /** {@code weights} has a positive one for each pool, or is empty. */
    PoolGroup(List<AddressPoolStatus> pools, List<Integer> weights) {
        this.pools = pools;
        this.weights = weights;
        available = pools.stream().anyMatch(AddressPoolStatus::available);
        ipv4 = select(address -> !(address.ip() instanceof Inet6Address));
        ipv6 = ipv4.best().isCname() ? ipv4 : select(address -> address.ip() instanceof Inet6Address);
    }

    private Family select(Predicate<PoolAddress> inFamily) {
        List<Member> best = new ArrayList<>();
        int bestRank = Integer.MAX_VALUE;
        boolean awaited = false;
        boolean foreign = false;
        for (AddressPoolStatus pool : pools) {
            boolean poolAvailable = pool.available();
            for (AddressStatus address : pool.addresses()) {
                int rank = rank(address.state(), poolAvailable);
                if (address.foreign()) {
                    foreign |= inFamily.test(address.address());
                } else if (rank <= bestRank && inFamily.test(address.address())) {
                    if (rank < bestRank) {
                        best.clear();
                        bestRank = rank;
                        awaited = false;
                    }
                    awaited |= address.awaited();
                    best.add(new Member(pool.pool(), address.address()));
                }
            }
        }
        if (best.isEmpty()) {
            return foreign ? Family.WITHHELD : Family.ABSENT;
        }
        return new Family(answers(best), bestRank == 0, awaited, false);
    }

    /** The pools that have members share the answers by their weights. */
    private AnswerSet answers(List<Member> members) {
        if (weights.isEmpty()) {
            return new AnswerSet(members);
        }
        List<AnswerSet> parts = new ArrayList<>();
        List<Integer> partWeights = new ArrayList<>();
        for (int i = 0; i < pools.size(); i++) {
            String name = pools.get(i).name();
            List<Member> own = members.stream()
                    .filter(member -> member.pool().name().equals(name))
                    .toList();
            if (!own.isEmpty()) {
                parts.add(new AnswerSet(own));
                partWeights.add(weights.get(i));
            }
        }
        return new AnswerSet(parts, partWeights);
    }

    /** The same list, with each pool in another state. */
    PoolGroup with(UnaryOperator<AddressPoolStatus> change) {
        return new PoolGroup(pools.stream().map(change).toList(), weights);
    }

    private static int rank(State state, boolean poolAvailable) {
        return switch (state) {
            case AVAILABLE -> poolAvailable ? 0 : 1;
            case DEGRADED -> 2;
            case DOWN -> 3;
            case OFFLINE -> 4;
        };
    }

    List<AddressPoolStatus> pools() {
        return pools;
    }

    /** Whether at least one of the pools is available. */
    boolean available() {
        return available;
    }

    Family family(boolean isIpv6) {
        return isIpv6 ? ipv6 : ipv4;
    }
}

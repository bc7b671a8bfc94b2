package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.spec.PoolSpec;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Turns what a source reports into the endpoints and zones of a pool. Pure. */
@NullMarked
final class EndpointSets {
    static final int MAX_WEIGHT = 256;

    /** Holds the host's bytes, which would otherwise be copied for each comparison. */
    @SuppressWarnings("ArrayRecordComponent")
    private record SortKey(byte[] host, Instance instance) {}

    private static final Comparator<SortKey> BY_KEY = Comparator.comparing(SortKey::host, Arrays::compareUnsigned)
            .thenComparingInt(each -> each.instance().address().getPort())
            .thenComparing(each -> each.instance().address().isUnresolved());

    /** The order of a sorted set. */
    static final Comparator<Instance> BY_ADDRESS = Comparator.comparing(each -> new SortKey(host(each), each), BY_KEY);

    private EndpointSets() {}

    private static byte[] host(Instance instance) {
        InetSocketAddress address = instance.address();
        return address.isUnresolved()
                ? address.getHostString().getBytes(StandardCharsets.US_ASCII)
                : address.getAddress().getAddress();
    }

    /**
     * The set that follows {@code before}. Each address is in it once. A failing endpoint stays only if it was there
     * before: one that is still starting must not weaken its tier.
     *
     * @param sorted whether to sort by address, so that all nodes have one order
     */
    static List<Instance> next(List<Instance> before, List<Instance> reported, boolean sorted) {
        Set<InetSocketAddress> known = addresses(before);
        Map<InetSocketAddress, Instance> byAddress = new LinkedHashMap<>();
        for (Instance each : reported) {
            if (each.state() != Instance.State.STOPPED
                    && (each.state() != Instance.State.FAILING || known.contains(each.address()))) {
                byAddress.merge(
                        each.address(),
                        each,
                        (first, second) -> second.state().compareTo(first.state()) < 0 ? second : first);
            }
        }
        List<Instance> next = new ArrayList<>(byAddress.values());
        int heaviest = next.stream().mapToInt(Instance::weight).max().orElse(0);
        if (heaviest > MAX_WEIGHT) {
            next.replaceAll(each -> each.withWeight((int) Math.ceil((double) each.weight() * MAX_WEIGHT / heaviest)));
        }
        return sorted
                ? next.stream()
                        .map(each -> new SortKey(host(each), each))
                        .sorted(BY_KEY)
                        .map(SortKey::instance)
                        .toList()
                : List.copyOf(next);
    }

    /**
     * Turns the ranks of SRV priorities into tiers. A priority never moves to an earlier tier than it has in {@code
     * before}, so the loss of a better one is a failover, and its return a failback.
     */
    static List<Instance> keepTiers(List<Instance> before, List<Instance> ranked) {
        Map<String, Integer> known =
                before.stream().collect(Collectors.toMap(Instance::zone, Instance::tier, Math::max));
        int[] tiers = new int[PoolSpec.MAX_TIER + 1];
        ranked.forEach(each -> tiers[each.tier()] = known.getOrDefault(each.zone(), 0));
        for (int rank = 1; rank < tiers.length; rank++) {
            tiers[rank] = Math.max(tiers[rank], tiers[rank - 1] + 1);
        }
        return ranked.stream().anyMatch(each -> tiers[each.tier()] > PoolSpec.MAX_TIER)
                ? ranked
                : ranked.stream().map(each -> each.withTier(tiers[each.tier()])).toList();
    }

    static Set<InetSocketAddress> addresses(List<Instance> set) {
        return set.stream().map(Instance::address).collect(Collectors.toSet());
    }

    /** Whether nothing in it is ready, without an operator having said so. */
    static boolean isEmpty(List<Instance> set) {
        return set.stream().allMatch(each -> each.state().gone());
    }
}

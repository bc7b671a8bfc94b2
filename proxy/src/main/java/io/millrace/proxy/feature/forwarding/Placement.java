package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.pool.Routing;
import java.net.InetSocketAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * A health decision, for the endpoints that a service can reach.
 *
 * @param shares of new flows
 * @param keepers endpoints that sessions and UDP flows may stay with
 * @param unusable endpoints whose sessions fail with {@code on-down: fail}
 * @param down endpoints that are DOWN or in maintenance
 */
@NullMarked
record Placement(
        Map<InetSocketAddress, Double> shares,
        Set<InetSocketAddress> keepers,
        Set<InetSocketAddress> unusable,
        Set<InetSocketAddress> down) {
    static final Placement NONE = new Placement(Map.of(), Set.of(), Set.of(), Set.of());

    /** {@code members} are the addresses that the routing's indexes refer to. */
    static Placement of(Service service, List<InetSocketAddress> members, Routing routing, boolean firstOnly) {
        Map<InetSocketAddress, Double> shares = new HashMap<>();
        BitSet keepers = (BitSet) routing.keepers().clone();
        keepers.or(routing.pending());
        keepers.andNot(routing.held());
        BitSet unusable = new BitSet();
        unusable.set(0, members.size());
        unusable.andNot(keepers);
        unusable.andNot(routing.held());
        for (Routing.Lane lane : routing.lanes()) {
            IntStream.of(lane.members()).forEach(unusable::clear);
            // A spare lane serves if those before it have no endpoint of this address family.
            double share = lane.share() == 0 && shares.isEmpty() ? 1 : lane.share();
            int[] usable = IntStream.range(0, lane.members().length)
                    .filter(i -> share > 0 && service.reaches(members.get(lane.members()[i])))
                    .limit(firstOnly ? 1 : Long.MAX_VALUE)
                    .toArray();
            double weights =
                    IntStream.of(usable).mapToDouble(i -> lane.weights()[i]).sum();
            for (int i : usable) {
                shares.merge(members.get(lane.members()[i]), share * lane.weights()[i] / weights, Double::sum);
                keepers.set(lane.members()[i]);
            }
        }
        Function<BitSet, Set<InetSocketAddress>> addresses = indexes ->
                indexes.stream().mapToObj(members::get).filter(service::reaches).collect(Collectors.toSet());
        if (shares.isEmpty()) {
            addresses.apply(routing.fallback()).forEach(address -> shares.put(address, 1.0));
            keepers.or(routing.fallback());
        }
        BitSet down = (BitSet) routing.down().clone();
        down.or(routing.maintenance());
        return new Placement(shares, addresses.apply(keepers), addresses.apply(unusable), addresses.apply(down));
    }
}

package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a pool that must have no clients under {@code close-on}: those in maintenance, and with
 * {@code failback} all outside the serving tier. It goes by address and holds for every version of the pool.
 *
 * <p>With {@code failback}, no connection begins between a change and the end of the last excluded connection. A change
 * raises {@link #closing} before it replaces the rule, and workers read the two in the opposite order.
 *
 * <p>Threading: the health loop and an upgrade change it, and any worker reads it.
 */
@NullMarked
public final class EndpointFence {

    /**
     * The effect of one health decision.
     *
     * @param serving the addresses of the tier that serves, or served last; null without {@code failback}, and until one serves
     * @param standby whether another tier could take over
     * @param outdated the version that the listeners use until a reload under way has replaced it
     */
    private record Rule(
            @Nullable Set<InetSocketAddress> serving,
            Set<InetSocketAddress> maintenance,
            boolean standby,
            @Nullable PoolRef outdated) {}

    /** The old process of an upgrade, which may have connections to these {@code addresses} until it has left the pool. */
    public record Predecessor(Set<String> addresses, Supplier<CompletableFuture<?>> leave) {}

    private static final Rule OPEN = new Rule(null, Set.of(), false, null);

    private final LivePool live;
    private final AtomicInteger closing = new AtomicInteger();
    private volatile Rule rule = OPEN;
    private volatile @Nullable Set<InetSocketAddress> handedOver;
    private @Nullable Predecessor predecessor;

    EndpointFence(LivePool live) {
        this.live = live;
    }

    /**
     * Takes a health decision before the workers do. If it returns true, the caller closes the connections that it now
     * {@link #excludes}, and then completes {@code closed}.
     */
    public synchronized boolean follow(Pool pool, Routing routing, CompletableFuture<?> closed) {
        Rule before = rule;
        Rule next = ruleOf(pool, routing, before);
        boolean moves = next.serving() != null
                && (before.serving() == null || !next.serving().containsAll(before.serving()));
        if (moves) {
            blockUntil(closed);
        }
        endPredecessorOutside(next.serving());
        rule = next;
        return moves || !before.maintenance().containsAll(next.maintenance());
    }

    private Rule ruleOf(Pool pool, Routing routing, Rule before) {
        Set<CloseOn> closeOn = pool.config().connections().closeOn();
        Set<InetSocketAddress> maintenance =
                closeOn.contains(CloseOn.MAINTENANCE) ? addresses(pool, routing.maintenance().stream()) : Set.of();
        if (!closeOn.contains(CloseOn.FAILBACK)) {
            return maintenance.isEmpty() ? OPEN : new Rule(null, maintenance, false, null);
        }
        PoolRef outdated = pool.ref().equals(live.active()) ? null : live.active();
        if (routing.lanes().isEmpty()) {
            return new Rule(before.serving(), maintenance, false, outdated);
        }
        int tier = routing.lanes().getFirst().tier();
        return new Rule(
                addresses(pool, members(pool).filter(member -> pool.table().tiers[member] == tier)),
                maintenance,
                routing.lanes().stream().anyMatch(lane -> lane.tier() != tier),
                outdated);
    }

    private static IntStream members(Pool pool) {
        return IntStream.range(0, pool.endpoints().size());
    }

    private static Set<InetSocketAddress> addresses(Pool pool, IntStream members) {
        return members.mapToObj(member -> pool.endpoints().get(member).address())
                .collect(Collectors.toUnmodifiableSet());
    }

    private void blockUntil(CompletableFuture<?> closed) {
        closing.incrementAndGet();
        var unused = closed.whenComplete((_, _) -> {
            // Clients that were turned away from an endpoint meanwhile may try it again.
            live.nextRetryEpoch();
            closing.decrementAndGet();
        });
    }

    /** Holds all members outside the serving tier, so that no retry, sticky client or last resort picks them. */
    public Routing restrict(Pool pool, Routing routing) {
        Set<InetSocketAddress> serving = rule.serving();
        if (serving == null) {
            return routing;
        }
        BitSet held = (BitSet) routing.held().clone();
        members(pool)
                .filter(member -> !serving.contains(pool.endpoints().get(member).address()))
                .forEach(held::set);
        List<Routing.Lane> lanes = routing.lanes().stream()
                .filter(lane -> Arrays.stream(lane.members()).noneMatch(held::get))
                .toList();
        return new Routing(
                routing.mode(),
                lanes,
                without(routing.keepers(), held),
                routing.pending(),
                routing.down(),
                without(routing.fallback(), held),
                held,
                routing.maintenance());
    }

    private static BitSet without(BitSet members, BitSet excluded) {
        BitSet rest = (BitSet) members.clone();
        rest.andNot(excluded);
        return rest;
    }

    /** Whether open connections to the endpoint must close. */
    public boolean excludes(Endpoint endpoint) {
        Rule current = rule;
        Set<InetSocketAddress> limit = handedOver;
        return current.maintenance().contains(endpoint.address())
                || (current.serving() != null && !current.serving().contains(endpoint.address()))
                || (limit != null && !limit.contains(endpoint.address()));
    }

    /** Whether no connection or request to the endpoint may begin now. */
    public boolean blocks(Endpoint endpoint) {
        return isSet() && (excludes(endpoint) || closing.get() > 0);
    }

    /** Whether a client of this version has to wait a moment before it picks an endpoint. */
    boolean delays(PoolRef version) {
        return isSet() && (closing.get() > 0 || (version.equals(rule.outdated()) && !version.replaced()));
    }

    /** This one read is all that a pool without {@code close-on} pays. */
    @SuppressWarnings("ReferenceEquality")
    private boolean isSet() {
        return rule != OPEN;
    }

    /** Whether a connect that has failed may soon be followed by a failover. */
    boolean hasStandby() {
        return rule.standby();
    }

    /** Keeps this process to the servers that it uses now, because its successor decides. Returns their addresses. */
    public synchronized Set<String> handOver() {
        Set<InetSocketAddress> serving = rule.serving() == null ? Set.of() : rule.serving();
        handedOver = serving;
        return texts(serving);
    }

    /** Excludes all servers, because the successor has moved the traffic. */
    public void leave() {
        handedOver = Set.of();
    }

    /** Undoes {@link #handOver}. */
    public void resume() {
        handedOver = null;
    }

    /** Makes a move away from the predecessor's servers wait until that process has left the pool. */
    public synchronized void succeed(Predecessor old) {
        predecessor = old;
        endPredecessorOutside(rule.serving());
    }

    private void endPredecessorOutside(@Nullable Set<InetSocketAddress> serving) {
        if (predecessor != null && serving != null && !texts(serving).containsAll(predecessor.addresses())) {
            blockUntil(predecessor.leave().get());
            predecessor = null;
        }
    }

    private static Set<String> texts(Set<InetSocketAddress> addresses) {
        return addresses.stream().map(IpLiteral::textWithPort).collect(Collectors.toSet());
    }
}

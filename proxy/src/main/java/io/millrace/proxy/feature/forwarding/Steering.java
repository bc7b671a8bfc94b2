package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.forwarding.NftTable.Element;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the health decisions for one service into its table. Only differences are written.
 *
 * <p>Rewriting all buckets can take 100 ms, so a decision has two steps. {@link #follow} updates the set of serving
 * endpoints, and a few spare buckets for the flows whose own bucket is not in that set. {@link #fill} does the rest.
 *
 * <p>Threading: both forwarding threads.
 */
@NullMarked
final class Steering {
    /** They follow the ordinary buckets in the map. */
    static final int SPARE_BUCKETS = 251;

    private static final int ALL_BUCKETS = Buckets.COUNT + SPARE_BUCKETS;
    private static final int BUCKETS_PER_STEP = 1_000;
    private static final String BUCKETS = "buckets";

    /** A routing holds only indexes, so it can mean other endpoints in another version of the pool. */
    private record Decision(Pool pool, Routing routing) {}

    private final NftTable table;
    private final Service service;
    private final Targets targets;
    private final Set<InetSocketAddress> toClose = new HashSet<>();
    private Set<InetSocketAddress> closed = Set.of();
    private Placement placement = Placement.NONE;

    /** Every endpoint that the table may send new flows to, also after a decision that was written only in part. */
    private final Set<InetSocketAddress> reachable = new HashSet<>();

    private boolean attached;
    private boolean decided;
    private boolean placed;
    private @Nullable Decision applied;

    /** As in the kernel; null if they must be read, as after a failed write. */
    private int @Nullable [] buckets;

    /** Null when the buckets are up to date. */
    private int @Nullable [] wanted;

    Steering(NftTable table, Service service, Targets targets) {
        this.table = table;
        this.service = service;
        this.targets = targets;
    }

    /** Starts from what the table holds. */
    synchronized void attach() throws IOException {
        targets.attach();
        buckets = read();
        // A decision without a healthy endpoint leaves rules, but no buckets.
        decided = buckets[Buckets.COUNT] != 0 || table.fingerprint().rules() > 0;
        reachable.clear();
        Stream.concat(table.list("serving").stream(), table.list("keepers").stream())
                .map(element -> targets.address(NftTable.number(element.key())))
                .filter(Objects::nonNull)
                .forEach(reachable::add);
        wanted = null;
        applied = null;
        attached = true;
    }

    synchronized void detach() {
        attached = false;
    }

    /** Whether the table holds a decision, of this process or an earlier one. */
    synchronized boolean decided() {
        return decided;
    }

    /** Whether this process has written a decision on any endpoint. After a start, DNS or discovery may have none yet. */
    synchronized boolean placed() {
        return placed;
    }

    synchronized Placement placement() {
        return placement;
    }

    /** The endpoints whose flows {@code close-on} has come to end since the last call. */
    synchronized Set<InetSocketAddress> takeToClose() {
        Set<InetSocketAddress> taken = Set.copyOf(toClose);
        toClose.clear();
        return taken;
    }

    /** Applies the latest decision. */
    synchronized void follow(Pool pool) throws IOException {
        Routing routing = pool.decisionOrNull();
        if (!attached || routing == null || new Decision(pool, routing).equals(applied)) {
            return;
        }
        Placement next = place(pool, routing);
        if (next != null) {
            applied = null;
            reachable.addAll(next.keepers());
            wanted = next.shares().isEmpty() ? null : layOut(next.shares());
            Set<Integer> serving = marks(next.shares().keySet());
            List<Element> leaving = addMissing("serving", serving);
            writeBuckets(Buckets.COUNT);
            table.delete("serving", leaving);
            table.delete("unusable", addMissing("unusable", marks(next.unusable())));
            table.delete("keepers", addMissing("keepers", marks(next.keepers())));
            noteToClose(pool, routing);
            placement = next;
            placed |= !pool.endpoints().isEmpty();
            reachable.retainAll(next.keepers());
            decided = true;
        }
        applied = new Decision(pool, routing);
    }

    private void noteToClose(Pool pool, Routing routing) {
        Set<CloseOn> closeOn = pool.config().connections().closeOn();
        Set<InetSocketAddress> before = closed;
        closed = IntStream.concat(
                        routing.down().stream().filter(_ -> closeOn.contains(CloseOn.DOWN)),
                        routing.maintenance().stream().filter(_ -> closeOn.contains(CloseOn.MAINTENANCE)))
                .mapToObj(member -> pool.endpoints().get(member).address())
                .filter(service::reaches)
                .collect(Collectors.toSet());
        closed.stream().filter(address -> !before.contains(address)).forEach(toClose::add);
    }

    /**
     * Packets cannot wait for first checks, so this is null, and the previous buckets stay, until those have a result.
     * Buckets of a held endpoint never stay. */
    private @Nullable Placement place(Pool pool, Routing routing) {
        Placement next =
                Placement.of(service, addresses(pool), routing, pool.config().balance() == Balance.FIRST_AVAILABLE);
        boolean reachesHeld = routing.held().stream()
                .anyMatch(member ->
                        reachable.contains(pool.endpoints().get(member).address()));
        return !next.shares().isEmpty() || routing.pending().isEmpty() || reachesHeld ? next : null;
    }

    private static List<InetSocketAddress> addresses(Pool pool) {
        return pool.endpoints().stream().map(Endpoint::address).toList();
    }

    boolean awaitsFirstChecks(Pool pool) {
        Routing routing = pool.decisionOrNull();
        return routing == null || place(pool, routing) == null;
    }

    /** Whether the table, as this or an earlier process has left it, sends new flows to endpoints outside the pool. */
    synchronized boolean leadsOutside(Pool pool) {
        return !Set.copyOf(addresses(pool)).containsAll(reachable);
    }

    /** Writes the next few buckets. */
    synchronized void fill() throws IOException {
        if (attached && writeBuckets(0)) {
            wanted = null;
        }
    }

    synchronized boolean filled() {
        return !attached || wanted == null;
    }

    private int[] read() throws IOException {
        int[] marks = new int[ALL_BUCKETS];
        table.list(BUCKETS)
                .forEach(element -> marks[Math.floorMod(NftTable.number(element.key()), ALL_BUCKETS)] =
                        NftTable.number(element.data()));
        return marks;
    }

    private int[] layOut(Map<InetSocketAddress, Double> weights) throws IOException {
        int[] marks = targets.marks(List.copyOf(weights.keySet()));
        List<Buckets.Share> shares = new ArrayList<>();
        weights.forEach((address, weight) -> shares.add(
                new Buckets.Share(HashKey.of(IpLiteral.textWithPort(address)), weight, marks[shares.size()])));
        int[] all = Arrays.copyOf(Buckets.fill(shares), ALL_BUCKETS);
        System.arraycopy(all, 0, all, Buckets.COUNT, SPARE_BUCKETS);
        return all;
    }

    /** Returns whether it has reached the last bucket. */
    private boolean writeBuckets(int from) throws IOException {
        int[] next = wanted;
        if (next == null) {
            return true;
        }
        int[] known = buckets == null ? read() : buckets;
        buckets = null;
        List<Element> added = new ArrayList<>();
        List<Element> changed = new ArrayList<>();
        int bucket = from;
        for (; bucket < ALL_BUCKETS && added.size() + changed.size() < BUCKETS_PER_STEP; bucket++) {
            if (known[bucket] != next[bucket]) {
                (known[bucket] == 0 ? added : changed)
                        .add(new Element(NftTable.bytes(bucket), NftTable.bytes(next[bucket]), 0));
                known[bucket] = next[bucket];
            }
        }
        table.add(BUCKETS, added);
        table.replace(BUCKETS, changed);
        buckets = known;
        return bucket == ALL_BUCKETS;
    }

    private Set<Integer> marks(Set<InetSocketAddress> addresses) throws IOException {
        return IntStream.of(targets.marks(List.copyOf(addresses))).boxed().collect(Collectors.toSet());
    }

    /** Returns the elements that the set has beyond these marks. */
    private List<Element> addMissing(String set, Set<Integer> marks) throws IOException {
        Set<Integer> present = table.list(set).stream()
                .map(element -> NftTable.number(element.key()))
                .collect(Collectors.toSet());
        table.add(set, Targets.elements(marks.stream().filter(mark -> !present.contains(mark))));
        return Targets.elements(present.stream().filter(mark -> !marks.contains(mark)));
    }
}

package io.millrace.proxy.feature.forwarding;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.forwarding.NftTable.Element;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the health decisions for one service into its table. Only differences are written.
 *
 * <p>Threading: both forwarding threads.
 */
@NullMarked
final class Steering {
    private static final String BUCKETS = "buckets";

    private final NftTable table;
    private final Service service;
    private final Targets targets;
    private final Set<InetSocketAddress> toClose = new HashSet<>();
    private Placement placement = Placement.NONE;
    private boolean attached;
    private boolean decided;
    private @Nullable Routing applied;

    /** As in the kernel; null if they must be read, as after a failed write. */
    private int @Nullable [] buckets;

    Steering(NftTable table, Service service, Targets targets) {
        this.table = table;
        this.service = service;
        this.targets = targets;
    }

    /** Starts from what the table holds. */
    synchronized void attach() throws IOException {
        targets.attach();
        buckets = read();
        decided = buckets[0] != 0;
        applied = null;
        attached = true;
    }

    synchronized void detach() {
        attached = false;
    }

    /** Whether the buckets hold a decision, of this process or an earlier one. */
    synchronized boolean decided() {
        return decided;
    }

    synchronized Placement placement() {
        return placement;
    }

    /** The endpoints that have gone DOWN since the last call, in a pool with {@code close-on-down}. */
    synchronized Set<InetSocketAddress> takeToClose() {
        Set<InetSocketAddress> taken = Set.copyOf(toClose);
        toClose.clear();
        return taken;
    }

    /** Applies the latest decision. The pool is read under the lock, so that an older version never overwrites a newer one. */
    @SuppressWarnings("ReferenceEquality") // Equal routings of two versions of a pool can mean different endpoints.
    synchronized void follow(Supplier<@Nullable Pool> current) throws IOException {
        Pool pool = current.get();
        Routing routing = pool == null ? null : pool.decisionOrNull();
        if (!attached || pool == null || routing == null || routing == applied) {
            return;
        }
        Placement next = Placement.of(
                service,
                pool.endpoints().stream().map(Endpoint::address).toList(),
                routing,
                pool.config().balance() == Balance.FIRST_AVAILABLE);
        // Packets cannot wait for first checks, so the previous buckets stay until those have a result.
        if (!next.shares().isEmpty() || routing.pending().isEmpty()) {
            writeBuckets(next.shares());
            writeMarks("unusable", next.unusable());
            writeMarks("keepers", next.keepers());
            if (pool.config().connections().closeOnDown()) {
                next.down().stream()
                        .filter(address -> !placement.down().contains(address))
                        .forEach(toClose::add);
            }
            placement = next;
            decided = true;
        }
        applied = routing;
    }

    private int[] read() throws IOException {
        int[] marks = new int[Buckets.COUNT];
        table.list(BUCKETS)
                .forEach(element -> marks[Math.floorMod(NftTable.number(element.key()), Buckets.COUNT)] =
                        NftTable.number(element.data()));
        return marks;
    }

    private void writeBuckets(Map<InetSocketAddress, Double> weights) throws IOException {
        int[] marks = targets.marks(List.copyOf(weights.keySet()));
        List<Buckets.Share> shares = new ArrayList<>();
        weights.forEach((address, weight) -> shares.add(
                new Buckets.Share(HashKey.of(IpLiteral.textWithPort(address)), weight, marks[shares.size()])));
        int[] next = Buckets.fill(shares);
        int[] before = buckets == null ? read() : buckets;
        List<Element> added = new ArrayList<>();
        List<Element> changed = new ArrayList<>();
        for (int bucket = 0; bucket < next.length; bucket++) {
            if (before[bucket] != next[bucket]) {
                (before[bucket] == 0 ? added : changed)
                        .add(new Element(NftTable.bytes(bucket), NftTable.bytes(next[bucket]), 0));
            }
        }
        buckets = null;
        table.add(BUCKETS, added);
        if (shares.isEmpty()) {
            table.delete(BUCKETS, changed);
        } else {
            table.replace(BUCKETS, changed);
        }
        buckets = next;
    }

    private void writeMarks(String set, Set<InetSocketAddress> addresses) throws IOException {
        Set<Integer> wanted =
                IntStream.of(targets.marks(List.copyOf(addresses))).boxed().collect(Collectors.toSet());
        Set<Integer> present = table.list(set).stream()
                .map(element -> NftTable.number(element.key()))
                .collect(Collectors.toSet());
        table.add(set, Targets.elements(wanted.stream().filter(mark -> !present.contains(mark))));
        table.delete(set, Targets.elements(present.stream().filter(mark -> !wanted.contains(mark))));
    }
}

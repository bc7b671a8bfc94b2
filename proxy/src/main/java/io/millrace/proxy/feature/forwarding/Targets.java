package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.feature.forwarding.NftTable.Element;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Gives each endpoint of a service a mark and counters. The kernel's map is the record, so marks survive a restart. An
 * endpoint keeps its mark while a flow uses it, also after it has left the pool.
 *
 * <p>Threading: both forwarding threads.
 */
@NullMarked
final class Targets {
    private static final String TARGETS = "targets";
    private static final String ENDPOINTS = "endpoints";
    private static final String STARTED = "started";

    /** Read in this order, so that no handshake is seen before its start. The first two count packets. */
    private static final List<String> COUNTERS = List.of("connected", STARTED, "to_endpoint", "to_client");

    /** Longer than the handshakes and closing connections last, which only the kernel knows. */
    private static final int UNUSED_SWEEPS = 180;

    private static final class Target {
        final int mark;
        final InetSocketAddress address;
        int unusedSweeps;

        Target(int mark, InetSocketAddress address) {
            this.mark = mark;
            this.address = address;
        }
    }

    private final NftTable table;
    private final Service service;
    private final Map<InetSocketAddress, Target> byAddress = new HashMap<>();
    private final Map<Integer, Target> byMark = new HashMap<>();
    private final Map<Integer, long[]> lastCounts = new HashMap<>();
    private int lastNumber;

    Targets(NftTable table, Service service) {
        this.table = table;
        this.service = service;
    }

    /** Takes over the marks in the table, or writes the known ones into a new table. */
    synchronized void attach() throws IOException {
        int size = service.ipv4() ? 4 : 16;
        for (Element element : table.list(TARGETS)) {
            int port = nat()
                    ? ByteBuffer.wrap(element.data()).getChar(size)
                    : service.address().getPort();
            remember(new Target(
                    NftTable.number(element.key()), Flow.endpoint(Arrays.copyOf(element.data(), size), port)));
        }
        table.add(STARTED, elements(Stream.of(Marks.DENIED, Marks.UNAVAILABLE)));
        write(byMark.values());
        // Counting starts now, like that of the process's other metrics.
        count();
    }

    synchronized @Nullable InetSocketAddress address(int mark) {
        Target target = byMark.get(mark);
        return target == null ? null : target.address;
    }

    /** The marks of these endpoints, in their order. New ones are in the kernel when this returns. */
    synchronized int[] marks(List<InetSocketAddress> addresses) throws IOException {
        List<Target> added = new ArrayList<>();
        int[] marks = new int[addresses.size()];
        try {
            for (int i = 0; i < marks.length; i++) {
                Target target = byAddress.get(addresses.get(i));
                if (target == null) {
                    target = new Target(freeMark(), addresses.get(i));
                    remember(target);
                    added.add(target);
                }
                target.unusedSweeps = 0;
                marks[i] = target.mark;
            }
            write(added);
        } catch (IOException e) {
            added.forEach(this::forget);
            throw e;
        }
        return marks;
    }

    /** Frees the marks that have long been unused. Called once a second. */
    synchronized void sweep(Set<InetSocketAddress> used) throws IOException {
        byMark.values()
                .forEach(target -> target.unusedSweeps = used.contains(target.address) ? 0 : target.unusedSweeps + 1);
        List<Target> unused = byMark.values().stream()
                .filter(target -> target.unusedSweeps > UNUSED_SWEEPS)
                .toList();
        unused.forEach(this::forget);
        for (Map.Entry<String, List<Element>> set : contents(unused).entrySet()) {
            table.delete(set.getKey(), set.getValue());
        }
    }

    /** What was counted since the last call. */
    synchronized Counts count() throws IOException {
        Map<Integer, long[]> added = new HashMap<>();
        for (int counter = 0; counter < COUNTERS.size(); counter++) {
            for (Element element : table.list(COUNTERS.get(counter))) {
                int mark = NftTable.number(element.key());
                long[] last = lastCounts.computeIfAbsent(mark, unused -> new long[COUNTERS.size()]);
                long now = counter < 2 ? element.packets() : element.bytes();
                if (now > last[counter]) {
                    added.computeIfAbsent(mark, unused -> new long[COUNTERS.size()])[counter] += now - last[counter];
                }
                last[counter] = now;
            }
        }
        Map<InetSocketAddress, Counts.Traffic> endpoints = new HashMap<>();
        added.forEach((mark, counts) -> {
            InetSocketAddress address = address(mark);
            if (address != null) {
                endpoints.put(
                        address, new Counts.Traffic(counts[1], counts[service.tcp() ? 0 : 1], counts[2], counts[3]));
            }
        });
        long[] none = {0, 0};
        return new Counts(
                endpoints, added.getOrDefault(Marks.DENIED, none)[1], added.getOrDefault(Marks.UNAVAILABLE, none)[1]);
    }

    static List<Element> elements(Stream<Integer> marks) {
        return marks.map(mark -> new Element(NftTable.bytes(mark), 0)).toList();
    }

    private int freeMark() throws IOException {
        if (byMark.size() >= Marks.MAX_ENDPOINTS) {
            throw new IOException("more than " + Marks.MAX_ENDPOINTS + " endpoints are in use");
        }
        do {
            lastNumber = lastNumber % Marks.MAX_ENDPOINTS + 1;
        } while (byMark.containsKey(Marks.SIGNATURE | lastNumber));
        return Marks.SIGNATURE | lastNumber;
    }

    private void remember(Target target) {
        byMark.put(target.mark, target);
        byAddress.put(target.address, target);
    }

    private void forget(Target target) {
        byMark.remove(target.mark);
        byAddress.remove(target.address, target);
        lastCounts.remove(target.mark);
    }

    private void write(Collection<Target> targets) throws IOException {
        for (Map.Entry<String, List<Element>> set : contents(targets).entrySet()) {
            table.add(set.getKey(), set.getValue());
        }
    }

    private Map<String, List<Element>> contents(Collection<Target> targets) {
        Map<String, List<Element>> sets = new LinkedHashMap<>();
        COUNTERS.forEach(set -> sets.put(set, elements(targets.stream().map(target -> target.mark))));
        if (nat()) {
            sets.put(
                    ENDPOINTS,
                    targets.stream()
                            .map(target -> new Element(encode(target.address), 0))
                            .toList());
        }
        sets.put(
                TARGETS,
                targets.stream()
                        .map(target -> new Element(NftTable.bytes(target.mark), encode(target.address), 0))
                        .toList());
        return sets;
    }

    private byte[] encode(InetSocketAddress address) {
        byte[] ip = address.getAddress().getAddress();
        return nat() ? KeyLayout.ofFlows(service).encode(FlowKey.of(ip, address.getPort())) : ip;
    }

    private boolean nat() {
        return service.mode() == Mode.NAT;
    }
}

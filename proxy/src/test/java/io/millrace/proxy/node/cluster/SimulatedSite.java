package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.sessionsync.cluster.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Several nodes, their backends and the network between them, in one thread and on a moved clock. A model of Keepalived
 * or of an ECMP router decides which node gets clients.
 */
final class SimulatedSite implements AutoCloseable {

    static final long STEP_MILLIS = 10;

    /** How a backend fails. */
    enum Failure {
        REFUSES,
        SILENT
    }

    private record Event(long atMillis, long order, Runnable action) {}

    final Random random;
    final int size;

    /** Nodes without any network. */
    final Set<Integer> detached = new HashSet<>();

    /** Nodes that reach their peers and clients, but no backend. */
    final Set<Integer> withoutBackends = new HashSet<>();

    /** Cluster links that are cut, as sender and receiver. */
    final Set<List<Integer>> cutLinks = new HashSet<>();

    /** Single paths that are cut, as node and address. */
    final Set<Map.Entry<Integer, String>> cutPaths = new HashSet<>();

    final Map<String, Failure> failed = new HashMap<>();
    long nowMillis;
    boolean ecmp;

    private final String settings;
    private final Map<Integer, SimulatedBalancer> nodes = new TreeMap<>();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atMillis).thenComparingLong(Event::order));

    /** The nodes whose last readiness check passed. */
    private final Set<Integer> announced = new TreeSet<>();

    /** The nodes that take themselves for the VRRP master. The lowest index has the highest priority. */
    private final TreeSet<Integer> masters = new TreeSet<>();

    private final long[] masterHeardMillis;
    private final List<String> history = new ArrayList<>();
    private long sequence;

    /** {@code settings} is each node's file without {@code node} and {@code cluster}. */
    SimulatedSite(long seed, int size, String settings) {
        this.random = new Random(seed);
        this.size = size;
        this.settings = settings;
        this.masterHeardMillis = new long[size];
        note("seed " + seed + ", " + size + " nodes");
        IntStream.range(0, size).forEach(this::start);
        await("all nodes are ready", 15_000, () -> nodes().stream().allMatch(SimulatedBalancer::ready));
        pass(3_000);
    }

    /** The address of a node's machine. */
    static String address(int node) {
        return "10.9.0." + (node + 1);
    }

    void start(int index) {
        String text = """
                node: { name: lb-%d }
                cluster: { bind: "127.0.0.1:7946", peers: [ "127.0.0.1:7947" ], overrides: shared }
                """.formatted(index) + settings;
        ConfigReader.Result result = ConfigReader.read("lb.yaml", text);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        Config config = ((ConfigReader.Valid) result).config();
        nodes.put(index, new SimulatedBalancer(this, index, config, ++sequence));
    }

    /** Ends a node's process without any word to its peers. */
    void kill(int index) {
        nodes.remove(index).close();
    }

    Collection<SimulatedBalancer> nodes() {
        return nodes.values();
    }

    SimulatedBalancer node(int index) {
        return nodes.get(index);
    }

    void heal() {
        note("the network is whole");
        detached.clear();
        withoutBackends.clear();
        cutLinks.clear();
        cutPaths.clear();
    }

    /** Cuts all cluster links of a node, in both directions. */
    void partition(int node) {
        for (int other = 0; other < size; other++) {
            cutLinks.add(List.of(node, other));
            cutLinks.add(List.of(other, node));
        }
    }

    boolean linked(int from, int to) {
        return !detached.contains(from) && !detached.contains(to) && !cutLinks.contains(List.of(from, to));
    }

    void send(SimulatedBalancer from, Member to, byte[] frame) {
        after(STEP_MILLIS, () -> {
            for (SimulatedBalancer node : nodes()) {
                if (node.member.equals(to) && linked(from.index, node.index)) {
                    node.receive(from.member, frame);
                }
            }
        });
    }

    /** What a connect from a node to an address comes to; null if nothing comes back. */
    @Nullable
    ProbeResult connect(int node, String address) {
        boolean reaches = address.startsWith("127.")
                || address.equals(address(node))
                || !(detached.contains(node)
                        || withoutBackends.contains(node)
                        || cutPaths.contains(Map.entry(node, address))
                        || detached.stream().map(SimulatedSite::address).anyMatch(address::equals));
        Failure failure = failed.get(address);
        if (!reaches || failure == Failure.SILENT) {
            return null;
        }
        return failure == null ? ProbeResult.passed(Layer.L4) : ProbeResult.failed(Layer.L4, Reason.REFUSED, "");
    }

    /** The node that a client of the virtual address reaches now; null for none. */
    @Nullable
    SimulatedBalancer holder() {
        List<Integer> reachable = (ecmp ? announced : masters)
                .stream().filter(node -> !detached.contains(node)).toList();
        return reachable.isEmpty() ? null : nodes.get(reachable.get(random.nextInt(reachable.size())));
    }

    /** Whether a node's responses reach the clients of the virtual address. */
    boolean hasAddress(int node) {
        return (ecmp ? announced : masters).contains(node);
    }

    private void moveAddress() {
        for (int index = 0; index < size; index++) {
            if ((nowMillis + 130L * index) % (ecmp ? 250 : 1_000) == 0) {
                if (nodes.containsKey(index) && node(index).ready()) {
                    announced.add(index);
                } else {
                    announced.remove(index);
                    masters.remove(index);
                }
            }
            int self = index;
            List<Integer> heard = masters.stream()
                    .filter(other -> other != self && !detached.contains(other) && !detached.contains(self))
                    .toList();
            if (!heard.isEmpty() || !announced.contains(index)) {
                masterHeardMillis[index] = nowMillis;
            } else if (nowMillis - masterHeardMillis[index] >= 500 + 20L * index) {
                masters.add(index);
            }
            if (!heard.isEmpty() && heard.get(0) < index) {
                masters.remove(index);
            }
        }
    }

    void after(long millis, Runnable action) {
        events.add(new Event(nowMillis + millis, sequence++, action));
    }

    void every(long millis, Runnable action) {
        after(millis, () -> {
            action.run();
            every(millis, action);
        });
    }

    void pass(long millis) {
        for (long end = nowMillis + millis; nowMillis < end; ) {
            step();
        }
    }

    void await(String what, long withinMillis, BooleanSupplier condition) {
        for (long end = nowMillis + withinMillis; !condition.getAsBoolean(); step()) {
            check(nowMillis < end, () -> "not within " + withinMillis + " ms: " + what);
        }
    }

    private void step() {
        nowMillis += STEP_MILLIS;
        while (!events.isEmpty() && events.peek().atMillis() <= nowMillis) {
            events.remove().action().run();
        }
        nodes().forEach(SimulatedBalancer::step);
        moveAddress();
    }

    /** Adds a line to the history that a failed check prints. */
    void note(String what) {
        history.add(nowMillis + " ms: " + what);
    }

    void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise.get() + ", at " + nowMillis + " ms\n" + String.join("\n", history));
        }
    }

    @Override
    public void close() {
        nodes().forEach(SimulatedBalancer::close);
    }
}

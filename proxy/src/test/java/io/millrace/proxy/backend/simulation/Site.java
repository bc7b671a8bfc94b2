package io.millrace.proxy.backend.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Model clients and backends around one pool. The nodes between them are simulated, or real in a replay. */
final class Site {
    final Timeline time = new Timeline();
    final List<Backend> backends = new ArrayList<>();
    final List<Clients> clients = new ArrayList<>();
    final List<SimulatedNode> nodes = new ArrayList<>();
    final List<List<Backend>> zones = new ArrayList<>();
    final int nodeCount;
    Consumer<Call> balancer = call -> new SimulatedRequest(nodes.get(call.node), call).begin();

    private final SplittableRandom random;

    Site(long seed, int nodeCount) {
        this.random = new SplittableRandom(seed);
        this.nodeCount = nodeCount;
        time.every(0.01, () -> clients.forEach(Clients::leaveIfLate));
    }

    /** Adds a zone, unless it is empty. The zones are named a, b and so on. */
    Site zone(int endpoints, int workers, boolean backup) {
        List<Backend> zone = new ArrayList<>();
        for (int i = 0; i < endpoints; i++) {
            zone.add(new Backend(time, backends.size() + i, backup, workers, random.split()));
        }
        if (backends.addAll(zone)) {
            zones.add(zone);
        }
        return this;
    }

    /** The pool in YAML's flow style, with further {@code keys}. */
    String poolText(String keys, Function<Backend, String> address) {
        StringJoiner text = new StringJoiner(", ", "{ name: p, " + keys + ", zones: [ ", " ] }");
        for (List<Backend> zone : zones) {
            text.add("{ name: %c, role: %s, endpoints: [ '%s' ] }"
                    .formatted(
                            'a' + zones.indexOf(zone),
                            zone.get(0).backup ? "backup" : "primary",
                            zone.stream().map(address).collect(Collectors.joining("', '"))));
        }
        return text.toString();
    }

    /** Starts simulated nodes. */
    Site start(String poolKeys) {
        return start(poolKeys, 0);
    }

    /** Each {@code stream} gives the nodes other random choices, and the clients the same. */
    Site start(String poolKeys, int stream) {
        for (int i = 0; i < nodeCount; i++) {
            SplittableRandom own = random.split();
            nodes.add(new SimulatedNode(
                    this, poolKeys, stream == 0 ? own : new SplittableRandom(own.nextLong() + stream)));
        }
        return this;
    }

    SimulatedNode node() {
        return nodes.get(0);
    }

    Clients clients(int kind, double perSecond, Clients.Cost cost) {
        Clients added = new Clients(this, kind, cost, random.split());
        clients.add(added);
        added.rate(perSecond);
        return added;
    }

    void run(double seconds) {
        time.run(seconds);
    }

    /** Runs, and counts only the requests that arrive from now on. */
    void measure(double seconds) {
        clients.forEach(each -> each.countFrom(time.now()));
        time.run(seconds);
    }

    long trials() {
        return clients.stream().mapToLong(each -> each.trials).sum();
    }

    /** Multiplies the service times of the first zone. */
    void slowPrimary(double factor) {
        zones.get(0).forEach(backend -> backend.factor = factor);
    }
}

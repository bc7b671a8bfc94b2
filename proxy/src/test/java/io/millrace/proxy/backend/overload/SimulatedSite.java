package io.millrace.proxy.backend.overload;

import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.LoadReporter;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.SimulatedWorkers;
import io.millrace.proxy.net.loop.Worker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Nodes with real pools, limits and queues, between simulated clients and backends on a moved clock. Times are in seconds. A backend
 * has workers and one queue, and goes on with requests whose clients have left.
 */
final class SimulatedSite {

    private static final double ROUND_TRIP = 0.0002;

    private record Event(long atNanos, long order, Runnable action) {}

    private record Node(Worker worker, Pool pool) {}

    private final PriorityQueue<Event> events = new PriorityQueue<>(
            (a, b) -> a.atNanos != b.atNanos ? Long.compare(a.atNanos, b.atNanos) : Long.compare(a.order, b.order));
    private final List<Node> nodes = new ArrayList<>();
    private final List<Backend> backends = new ArrayList<>();
    private final SplittableRandom random;
    private long nowNanos;
    private long scheduled;
    private final List<Clients> allClients = new ArrayList<>();

    /** {@code poolKeys} are those of a pool in YAML's flow style. */
    SimulatedSite(long seed, int nodeCount, int workers, String poolKeys) {
        random = new SplittableRandom(seed);
        String text = "listeners: [ { name: l, bind: ':80', protocol: http, pool: p } ]\npools: [ { name: p, "
                + poolKeys + " } ]";
        List<PoolConfig> pools = ((ConfigReader.Valid) ConfigReader.read("site.yaml", text))
                .config()
                .pools();
        for (int i = 0; i < nodeCount; i++) {
            Worker worker = SimulatedWorkers.on(() -> nowNanos, task -> after(0, task));
            nodes.add(new Node(
                    worker,
                    Pools.none(1, random.nextLong()).next(pools, null, Map.of()).named("p")));
        }
        pool().endpoints().forEach(endpoint -> backends.add(new Backend(workers)));
        tick();
        leave();
    }

    static String endpoints(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> "'10.0.0." + i + ":80'")
                .collect(Collectors.joining(", ", "endpoints: [ ", " ]"));
    }

    Pool pool() {
        return nodes.get(0).pool;
    }

    /** What each node has learned about the first endpoint. */
    List<LimitState> limits() {
        return nodes.stream()
                .map(node -> node.pool.endpoints().get(0).learnedLimit().state(nowNanos))
                .toList();
    }

    /** Sends all traffic to one endpoint of the backup tier. */
    void failOverTo(int place) {
        for (Node node : nodes) {
            node.pool.route(
                    new Routing(Mode.NORMAL, List.of(new Routing.Lane(1, 1, new int[] {place}, new int[] {1}))));
            node.pool.counters().limiter().follow(node.pool, nowNanos);
        }
    }

    void workers(int count) {
        backends.forEach(backend -> backend.workers = count);
    }

    /** Gives each backend work of which the nodes know nothing. */
    void preload(int requests, double seconds) {
        backends.forEach(backend -> IntStream.range(0, requests).forEach(i -> backend.accept(seconds, () -> {})));
    }

    Clients clients(String path, ToDoubleFunction<SplittableRandom> cost) {
        Clients clients = new Clients(path, cost);
        allClients.add(clients);
        return clients;
    }

    void run(double seconds) {
        long endNanos = nowNanos + (long) (seconds * 1e9);
        while (events.peek().atNanos <= endNanos) {
            Event next = events.poll();
            nowNanos = next.atNanos;
            next.action.run();
        }
        nowNanos = endNanos;
    }

    /** As {@link #run}, and counts only the requests that end from now on. */
    void measure(double seconds) {
        allClients.forEach(Clients::resetCounts);
        run(seconds);
    }

    private void after(double seconds, Runnable action) {
        events.add(new Event(nowNanos + (long) (seconds * 1e9), scheduled++, action));
    }

    private void tick() {
        nodes.forEach(node -> SimulatedWorkers.tick(node.worker));
        after(0.05, this::tick);
    }

    /** One timer for all clients is much cheaper than one for each. */
    private void leave() {
        for (Clients clients : allClients) {
            while (!clients.open.isEmpty()
                    && (clients.open.peek().ended
                            || nowNanos - clients.open.peek().begunNanos >= clients.patience * 1e9)) {
                clients.open.poll().end(() -> clients.left++);
            }
        }
        after(0.01, this::leave);
    }

    private final class Backend {
        private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
        private int workers;
        private int busy;

        Backend(int workers) {
            this.workers = workers;
        }

        void accept(double seconds, Runnable respond) {
            queue.add(() -> after(seconds, () -> {
                busy--;
                after(ROUND_TRIP, respond);
                work();
            }));
            work();
        }

        private void work() {
            while (busy < workers && !queue.isEmpty()) {
                busy++;
                queue.poll().run();
            }
        }
    }

    /** Requests of one kind. */
    final class Clients {
        ToDoubleFunction<SplittableRandom> cost;
        Priority priority = Priority.NORMAL;
        double patience = 2;
        int status = 200;
        boolean needsWorker = true;
        boolean sticky;
        boolean leavesWithFin;

        /** Whether each client sends its next request when the last has ended. */
        boolean closedLoop;

        long served;
        long shed;
        long left;
        double servedSeconds;
        double shedSeconds;

        private final ArrayDeque<Request> open = new ArrayDeque<>();
        private final long kind;
        private Object stream = new Object();

        private Clients(String path, ToDoubleFunction<SplittableRandom> cost) {
            this.kind = RequestKinds.of(path.hashCode());
            this.cost = cost;
        }

        /** From now on they arrive at random, at this mean rate. */
        void rate(double perSecond) {
            stream = new Object();
            if (perSecond > 0) {
                arriveNext(stream, perSecond);
            }
        }

        void burst(int requests) {
            for (int i = 0; i < requests; i++) {
                new Request(this, nodes.get(random.nextInt(nodes.size()))).begin();
            }
        }

        double servedShare() {
            return (double) served / (served + shed + left);
        }

        private void arriveNext(Object of, double perSecond) {
            after(random.nextExponential() / perSecond, () -> {
                if (of.equals(stream)) {
                    burst(1);
                    arriveNext(of, perSecond);
                }
            });
        }

        private void resetCounts() {
            served = 0;
            shed = 0;
            left = 0;
            servedSeconds = 0;
            shedSeconds = 0;
        }

        @Override
        public String toString() {
            return "%d served, %d shed, %d left; %s".formatted(served, shed, left, limits());
        }
    }

    /** Takes the steps of an HTTP exchange. */
    private final class Request implements EndpointSlot.Waiter {
        private final Node node;
        private final LoadReporter load = new LoadReporter();
        private final Passage passage = new Passage();
        private final long begunNanos = nowNanos;
        private final Clients clients;
        private EndpointSlot slot;
        private LearnedLimit limit;
        private boolean ended;

        Request(Clients clients, Node node) {
            this.node = node;
            this.clients = clients;
        }

        void begin() {
            clients.open.add(this);
            if (node.pool.limited() || node.pool.counters().limiter().engaged()) {
                slot = new EndpointSlot(node.worker, node.pool, this, clients.priority, clients.kind);
            }
            onPickAgain(node.pool);
        }

        @Override
        public void onPickAgain(Pool pool) {
            Endpoint picked = slot == null ? pick() : slot.pick(pool, null, this::pick);
            if (picked != null) {
                onSlot(picked);
            } else if (!slot.waiting()) {
                onQueueTimeout();
            }
        }

        private Endpoint pick() {
            return clients.sticky ? node.pool.endpoints().get(0) : node.pool.pickOrNull(node.worker, null);
        }

        @Override
        public void onSlot(Endpoint endpoint) {
            limit = endpoint.learnedLimit();
            passage.begin(endpoint.traffic(), 0, nowNanos);
            if (node.pool.controlsOverload()) {
                load.begin(node.pool, endpoint, slot, clients.kind, nowNanos);
            }
            double seconds = clients.cost.applyAsDouble(random);
            if (clients.needsWorker) {
                backends.get(node.pool.placeOf(endpoint)).accept(seconds, this::onResponse);
            } else {
                after(seconds, this::onResponse);
            }
        }

        private void onResponse() {
            load.onResponse(clients.status, passage.sentNanos(), nowNanos);
            end(() -> {
                clients.served++;
                clients.servedSeconds += (nowNanos - begunNanos) / 1e9;
            });
        }

        @Override
        public void onQueueTimeout() {
            end(() -> {
                clients.shed++;
                clients.shedSeconds += (nowNanos - begunNanos) / 1e9;
            });
        }

        private void end(Runnable count) {
            if (ended) {
                return;
            }
            ended = true;
            boolean goesOn =
                    clients.leavesWithFin && limit != null && limit.awaitsLateResponse(passage.sentNanos(), nowNanos);
            load.onUnanswered(passage.sentNanos(), nowNanos);
            if (!goesOn) {
                load.end();
            }
            passage.end();
            if (slot != null) {
                slot.release();
            }
            count.run();
            if (clients.closedLoop) {
                after(ROUND_TRIP, () -> new Request(clients, node).begin());
            }
        }
    }
}

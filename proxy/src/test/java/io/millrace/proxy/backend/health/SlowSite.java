package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.pool.Monitor;
import io.millrace.healthcheck.pool.PoolMemory;
import io.millrace.healthcheck.pool.WatchedPool;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.slow.Sample;
import io.millrace.healthcheck.slow.Trial;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.backend.pool.EndpointSlot;
import io.millrace.proxy.backend.pool.LoadReporter;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.SimulatedWorkers;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A real pool with its monitor and limits, between simulated clients and backends on a moved clock. Times are in seconds. A
 * backend has workers and one queue, and goes on with requests whose clients have left.
 */
final class SlowSite {

    /** A distribution of service times. */
    interface Cost extends ToDoubleFunction<SplittableRandom> {}

    private record Event(long atNanos, long order, Runnable action) {}

    final List<Backend> backends = new ArrayList<>();
    final List<Transition> transitions = new ArrayList<>();
    Monitor monitor;
    boolean checksQueue;
    int trials;

    private final PriorityQueue<Event> events = new PriorityQueue<>(
            (a, b) -> a.atNanos != b.atNanos ? Long.compare(a.atNanos, b.atNanos) : Long.compare(a.order, b.order));
    private final EmbeddedChannel healthLoop = new EmbeddedChannel();
    private final List<Clients> allClients = new ArrayList<>();
    private final SplittableRandom random;
    private final Worker worker;
    private final int primaries;
    private final String zones;
    private Pools pools;
    private Pool pool;
    private long nowNanos;
    private long countedFromNanos;
    private long scheduled;

    SlowSite(long seed, int primaries, int backups, int workers) {
        this.primaries = primaries;
        random = new SplittableRandom(seed);
        worker = SimulatedWorkers.on(() -> nowNanos, task -> after(0, task));
        zones = zone("name: a", 0, primaries)
                + (backups == 0 ? "" : ", " + zone("name: b, role: backup", primaries, backups));
        IntStream.range(0, primaries + backups).forEach(i -> backends.add(new Backend(workers)));
        healthLoop.freezeTime();
        start(Map.of());
        tick();
        run(1);
        transitions.clear();
    }

    private static String zone(String keys, int first, int count) {
        return IntStream.rangeClosed(first + 1, first + count)
                .mapToObj(port -> "'10.0.0.1:" + port + "'")
                .collect(Collectors.joining(", ", "{ " + keys + ", endpoints: [ ", " ] }"));
    }

    private void start(Map<String, PoolMemory> inherited) {
        pools = Pools.none(1, random.nextLong());
        monitor = new Monitor(
                new Wire(healthLoop.eventLoop(), null, null),
                (probe, target, listener) -> new Check(target, listener),
                () -> nowNanos,
                () -> Instant.EPOCH.plusNanos(nowNanos),
                random.nextLong(),
                1_000);
        monitor.journal().listen(transitions::add);
        monitor.inherit(inherited);
        reload("overload: on");
    }

    void upgrade() {
        Map<String, PoolMemory> memories = monitor.memories();
        monitor.stop();
        start(memories);
    }

    void reload(String poolKeys) {
        String text = "listeners: [ { name: l, bind: ':80', protocol: http, pool: p } ]\n"
                + "pools: [ { name: p, health-check: { type: http }, zones: [ " + zones + " ], " + poolKeys + " } ]";
        pools = pools.next(
                ((ConfigReader.Valid) ConfigReader.read("site.yaml", text))
                        .config()
                        .pools(),
                null,
                Map.of());
        pool = pools.named("p");
        monitor.apply(List.of(new WatchedPool(
                pool.plan(),
                routing -> {
                    pool.route(routing);
                    pool.counters().limiter().follow(pool, nowNanos);
                },
                null,
                member -> {},
                pool.samplerOrNull())));
    }

    /** Multiplies the service times of the primary zone. */
    void slowPrimary(double factor) {
        backends.subList(0, primaries).forEach(backend -> backend.factor = factor);
    }

    List<String> untestedSlowZones() {
        return pool.samplerOrNull().untestedSlowZones();
    }

    double primaryShare() {
        return monitor.status().get(0).selection().share(0);
    }

    List<Transition> transitions(Transition.Kind kind) {
        return transitions.stream().filter(each -> each.kind() == kind).toList();
    }

    /** Clients that arrive at random and leave after 2 s. */
    Clients clients(int kind, double perSecond, Cost cost) {
        Clients clients = new Clients(kind, perSecond, cost);
        allClients.add(clients);
        clients.arriveNext();
        return clients;
    }

    /** Runs, and counts only the requests that begin from now on. */
    void run(double seconds) {
        countedFromNanos = nowNanos;
        trials = 0;
        allClients.forEach(clients -> clients.served = clients.lost = clients.trials = 0);
        long endNanos = nowNanos + (long) (seconds * 1e9);
        while (events.peek().atNanos <= endNanos) {
            Event next = events.poll();
            nowNanos = next.atNanos;
            next.action.run();
        }
        nowNanos = endNanos;
    }

    private void after(double seconds, Runnable action) {
        events.add(new Event(nowNanos + (long) (seconds * 1e9), scheduled++, action));
    }

    private void tick() {
        healthLoop.advanceTimeBy(10, TimeUnit.MILLISECONDS);
        healthLoop.runPendingTasks();
        SimulatedWorkers.tick(worker);
        after(0.01, this::tick);
    }

    final class Backend {
        double factor = 1;
        int workers;
        ProbeResult checkResult = ProbeResult.passed(Layer.L7);

        private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
        private int busy;

        Backend(int workers) {
            this.workers = workers;
        }

        private void accept(double seconds, Runnable respond) {
            queue.add(() -> after(seconds * factor, () -> {
                busy--;
                respond.run();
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

    private final class Check implements Attempt {
        private final Attempt.Listener listener;
        private boolean ended;

        Check(Target target, Attempt.Listener listener) {
            this.listener = listener;
            Backend backend = backends.get(target.address().getPort() - 1);
            if (checksQueue) {
                backend.accept(0.001, () -> end(backend.checkResult));
            } else {
                after(0.001, () -> end(backend.checkResult));
            }
        }

        private void end(ProbeResult result) {
            if (!ended) {
                ended = true;
                listener.onResult(result);
            }
        }

        @Override
        public void expire() {
            end(ProbeResult.failed(Layer.L7, Reason.TIMED_OUT, ""));
        }

        @Override
        public void cancel() {
            ended = true;
        }
    }

    final class Clients {
        double perSecond;
        double patience = 2;
        boolean needsWorker = true;
        boolean high;
        boolean writes;
        boolean getCookies;

        /** Whether no two requests have the same path. */
        boolean diverse;

        /** The endpoint of their sticky session; -1 for none. */
        int home = -1;

        int served;
        int lost;
        int trials;

        private final int kind;
        private final Cost cost;

        private Clients(int kind, double perSecond, Cost cost) {
            this.kind = kind;
            this.perSecond = perSecond;
            this.cost = cost;
        }

        double servedShare() {
            return (double) served / (served + lost);
        }

        void burst(int requests) {
            IntStream.range(0, requests).forEach(i -> new Request(this).begin());
        }

        private void arriveNext() {
            after(random.nextExponential() / perSecond, () -> {
                new Request(this).begin();
                arriveNext();
            });
        }
    }

    /** Takes the steps of an HTTP exchange. */
    private final class Request implements EndpointSlot.Waiter {
        private final LoadReporter load = new LoadReporter();
        private final Passage passage = new Passage();
        private final long begunNanos = nowNanos;
        private final Clients clients;
        private final int kind;
        private EndpointSlot slot;
        private Sample sample;
        private Trial trial;
        private boolean ended;

        /** Identifies the visit to an endpoint; null while there is none. */
        private Object attempt;

        Request(Clients clients) {
            this.clients = clients;
            this.kind = clients.diverse ? random.nextInt() : clients.kind;
        }

        void begin() {
            after(clients.patience, () -> end(0));
            Endpoint target = pickTrial();
            if (target != null) {
                onSlot(target);
                if (!clients.writes) {
                    after(trial.timeoutNanos(kind) / 1e9, this::discardTrial);
                }
            } else {
                balance();
            }
        }

        private void discardTrial() {
            if (!ended) {
                endSample(0);
                load.end();
                passage.end();
                trial = null;
                attempt = null;
                balance();
            }
        }

        private void balance() {
            if (pool.controlsOverload() && pool.counters().limiter().engaged()) {
                slot = new EndpointSlot(worker, pool, this, clients.high ? Priority.HIGH : Priority.NORMAL, 1L << kind);
            }
            onPickAgain(pool);
        }

        @Override
        public void onPickAgain(Pool current) {
            Endpoint picked = slot == null ? pick() : slot.pick(current, null, this::pick);
            if (picked != null) {
                onSlot(picked);
            } else if (slot == null || !slot.waiting()) {
                end(0);
            }
        }

        private Endpoint pickTrial() {
            Trial.Cost cost = clients.home >= 0 ? Trial.Cost.STICKY : clients.high ? Trial.Cost.HIGH : Trial.Cost.LOW;
            trial = pool.samplerOrNull() == null
                    ? null
                    : pool.samplerOrNull().takeTrial(kind, clients.writes ? Trial.Cost.UNREPEATABLE : cost, nowNanos);
            if (trial != null) {
                trials++;
                clients.trials++;
                sample = trial.sample();
                return pool.endpoints().get(pool.samplerOrNull().memberOf(trial));
            }
            return null;
        }

        private Endpoint pick() {
            Endpoint own = clients.home < 0 ? null : pool.keptOrNull(worker, clients.home, nowNanos);
            return own != null ? own : pool.pickOrNull(worker, null);
        }

        @Override
        public void onSlot(Endpoint endpoint) {
            passage.begin(endpoint.traffic(), 0, nowNanos);
            if (pool.controlsOverload()) {
                load.begin(pool, endpoint, slot, 1L << kind, nowNanos);
            }
            sample = sample != null ? sample : endpoint.sampler().sampleRequest();
            if (sample != null) {
                sample.sent(kind, clients.home >= 0, nowNanos);
            }
            Object current = new Object();
            attempt = current;
            double seconds = clients.cost.applyAsDouble(random);
            if (clients.needsWorker) {
                backends.get(endpoint.address().getPort() - 1).accept(seconds, () -> onResponse(endpoint, current));
            } else {
                after(seconds, () -> onResponse(endpoint, current));
            }
        }

        private void onResponse(Endpoint endpoint, Object of) {
            if (ended || !of.equals(attempt)) {
                return;
            }
            passage.answered(Answer.OK, nowNanos);
            load.onResponse(200, passage.sentNanos(), nowNanos);
            endpoint.sampler().served(nowNanos - passage.sentNanos());
            if (sample == null) {
                sample = endpoint.sampler().sampleResponse(nowNanos - passage.sentNanos());
                if (sample != null) {
                    sample.sent(kind, clients.home >= 0, passage.sentNanos());
                }
            }
            if (sample != null && clients.getCookies) {
                sample.unfitForTrial();
            }
            if (clients.home >= 0 && trial == null) {
                clients.home = endpoint.address().getPort() - 1;
            }
            end(200);
        }

        @Override
        public void onQueueTimeout() {
            end(0);
        }

        private void endSample(int status) {
            if (sample != null) {
                sample.ended(status, nowNanos);
                sample = null;
            }
        }

        private void end(int status) {
            if (ended) {
                return;
            }
            ended = true;
            endSample(status);
            load.onUnanswered(passage.sentNanos(), nowNanos);
            passage.end();
            if (attempt == null && slot != null && pool.samplerOrNull() != null) {
                pool.samplerOrNull().onShed();
            }
            if (slot != null) {
                slot.release();
            }
            if (begunNanos >= countedFromNanos) {
                clients.served += status == 0 ? 0 : 1;
                clients.lost += status == 0 ? 1 : 0;
            }
        }
    }
}

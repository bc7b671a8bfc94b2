package io.millrace.proxy.backend.simulation;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.Monitor;
import io.millrace.healthcheck.pool.PoolMemory;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.WatchedPool;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.SimulatedWorkers;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** A real pool with its health monitor, limits and queue, on the moved clock of a {@link Site}. */
final class SimulatedNode {
    final Site site;
    final Worker worker;
    final List<Transition> transitions = new ArrayList<>();
    Monitor monitor;
    Pool pool;

    private final Timeline time;
    private final EmbeddedChannel healthLoop = new EmbeddedChannel();
    private final SplittableRandom random;
    private Pools pools;
    private String keys;

    SimulatedNode(Site site, String poolKeys, SplittableRandom random) {
        this.site = site;
        this.time = site.time;
        this.random = random;
        this.keys = poolKeys;
        worker = SimulatedWorkers.on(time::nanos, task -> time.after(0, task));
        healthLoop.freezeTime();
        start(Map.of());
        time.every(0.025, () -> {
            healthLoop.advanceTimeBy(25, TimeUnit.MILLISECONDS);
            healthLoop.runPendingTasks();
        });
        time.every(0.05, () -> SimulatedWorkers.tick(worker));
    }

    private void start(Map<String, PoolMemory> inherited) {
        pools = Pools.none(1, random.nextLong());
        monitor = new Monitor(
                new Wire(healthLoop.eventLoop(), null, null),
                (probe, target, listener) ->
                        new Check(site.backends.get(target.address().getPort() - 1), listener),
                time::nanos,
                () -> Instant.EPOCH.plusNanos(time.nanos()),
                random.nextLong(),
                1_000);
        monitor.journal().listen(transitions::add);
        monitor.inherit(inherited);
        reload(keys);
    }

    void upgrade() {
        Map<String, PoolMemory> memories = monitor.memories();
        monitor.stop();
        start(memories);
    }

    void reload(String poolKeys) {
        keys = poolKeys;
        String text = "listeners: [ { name: l, bind: ':80', protocol: http, pool: p } ]\npools: [ "
                + site.poolText(keys, backend -> "10.0.0.1:" + (backend.place + 1)) + " ]";
        ConfigReader.Result read = ConfigReader.read("site.yaml", text);
        if (!(read instanceof ConfigReader.Valid valid)) {
            throw new IllegalArgumentException(read.toString());
        }
        pools = pools.next(valid.config().pools(), null, Map.of());
        pool = pools.named("p");
        monitor.apply(List.of(new WatchedPool(pool.plan(), this::route, null, member -> {}, pool.samplerOrNull())));
        pools.activate(time.nanos());
    }

    private void route(Routing routing) {
        pool.route(routing);
        pool.live().follow(pool, time.nanos());
    }

    /** An operator sets the state of endpoints. */
    void override(List<Backend> backends, AdminState state) {
        AdminOverride.Origin origin = new AdminOverride.Origin("operator", "", "", Instant.EPOCH);
        List<AdminOverride> added = backends.stream()
                .map(each -> AdminOverride.Scope.ofMember(
                        "p", pool.plan().members().get(each.place).name()))
                .map(scope -> new AdminOverride(scope, state, null, origin, null))
                .toList();
        monitor.setOverrides(monitor.preview(added).orElseThrow(), origin.toString());
    }

    LimitState limit(int place) {
        return pool.endpoints().get(place).learnedLimit().state(time.nanos());
    }

    double primaryShare() {
        return monitor.status().get(0).selection().share(0);
    }

    List<Transition> transitions(Transition.Kind kind) {
        return transitions.stream().filter(each -> each.kind() == kind).toList();
    }

    private final class Check implements Attempt {
        private final Attempt.Listener listener;
        private boolean ended;

        Check(Backend backend, Attempt.Listener listener) {
            this.listener = listener;
            if (backend.fault == Backend.Fault.DEAD) {
                time.after(0.001, () -> end(ProbeResult.failed(Layer.L4, Reason.REFUSED, "")));
            } else {
                backend.check(() -> time.after(0, () -> end(backend.checkResult)));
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
}

package io.millrace.bench.load;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Clients that each connect, send one request and leave, with a response or when their patience ends.
 *
 * <p>Threading: {@link #run} blocks its caller; the event loop runs the rest.
 */
@NullMarked
public final class NewClients {
    /** A rate at which all clients are due at once. */
    public static final int AT_ONCE = 1_000_000_000;

    /** Clients visit the hosts in turn. One that is due waits while {@code concurrent} others are under way. */
    public record Plan(List<String> hosts, int clients, int perSecond, int concurrent, Duration patience) {}

    /** Times in seconds from the start: of each response, of the last client's arrival, and of the end. */
    public record Outcome(List<Double> served, double lastArrival, double seconds) {
        public double servedPerSecond(double from, double to) {
            return served.stream().filter(at -> at >= from && at < to).count() / (to - from);
        }
    }

    /** Each round of the event loop starts only so many, so that they send their first bytes without delay. */
    private static final int PER_ROUND = 16;

    private final EventLoop loop;
    private final Plan plan;
    private final List<Function<LaneOwner, Lane>> sites;
    private final long startNanos;
    private final Pace pace;
    private final Map<Lane, Long> deadlines = new LinkedHashMap<>();
    private final List<Double> served = new ArrayList<>();
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private double lastArrival;

    private NewClients(HttpsClients clients, int port, Plan plan) {
        this.plan = plan;
        loop = clients.loop();
        sites = plan.hosts().stream().map(host -> clients.lanes(port, host)).toList();
        startNanos = System.nanoTime();
        pace = new FixedPace(startNanos, plan.perSecond(), plan.clients());
    }

    public static Outcome run(HttpsClients clients, int port, Plan plan) {
        NewClients run = new NewClients(clients, port, plan);
        Future<?> ticks = run.loop.scheduleWithFixedDelay(run::tick, 0, 1, TimeUnit.MILLISECONDS);
        try {
            return run.outcome.orTimeout(Timeline.MAX_SECONDS, TimeUnit.SECONDS).join();
        } finally {
            ticks.cancel(false);
        }
    }

    private void tick() {
        long nowNanos = System.nanoTime();
        while (!deadlines.isEmpty() && nowNanos - deadlines.values().iterator().next() >= 0) {
            leave(deadlines.keySet().iterator().next());
        }
        for (int i = 0; i < PER_ROUND && deadlines.size() < plan.concurrent() && pace.isDue(nowNanos); i++) {
            Lane lane = sites.get((int) (pace.left() % sites.size())).apply(new Owner());
            deadlines.put(lane, nowNanos + plan.patience().toNanos());
            lane.send(pace.take(nowNanos));
            lastArrival = seconds();
        }
        if (pace.left() == 0 && deadlines.isEmpty()) {
            outcome.complete(new Outcome(served, lastArrival, seconds()));
        }
    }

    private void leave(Lane lane) {
        deadlines.remove(lane);
        lane.hangUp();
    }

    private double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private final class Owner implements LaneOwner {
        @Override
        public void answered(long dueNanos) {
            served.add(seconds());
        }

        @Override
        public void failed(long dueNanos, ErrorKind kind) {
            // The outcome lists only the clients that were served.
        }

        @Override
        public void free(Lane lane) {
            leave(lane);
        }

        @Override
        public void down(Lane lane) {
            leave(lane);
        }
    }
}

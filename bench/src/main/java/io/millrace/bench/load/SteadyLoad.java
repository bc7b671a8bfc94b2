package io.millrace.bench.load;

import io.netty.channel.EventLoop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Requests at a fixed rate until it is closed. They start before any connection is open, as after a failover. A request
 * is lost if it fails, or finds no free connection for 2 s. None is retried.
 *
 * <p>Threading: the public methods on any thread but the event loop, which runs the rest.
 */
@NullMarked
public final class SteadyLoad implements AutoCloseable {
    private static final long QUEUE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final EventLoop loop;
    private final List<Lane> lanes;
    private final Set<Lane> idle = new LinkedHashSet<>();
    private final Pace pace;
    private final Timeline timeline;
    private final AtomicLong longestStallNanos = new AtomicLong();
    private final Future<?> ticks;
    private long tickNanos;

    public SteadyLoad(HttpsClients clients, int port, String host, int connections, int perSecond) {
        Function<LaneOwner, Lane> maker = clients.lanes(port, host);
        loop = clients.loop();
        lanes = Stream.generate(Owner::new).limit(connections).map(maker).toList();
        idle.addAll(lanes);
        tickNanos = System.nanoTime();
        pace = new FixedPace(tickNanos, perSecond, (long) perSecond * Timeline.MAX_SECONDS);
        timeline = new Timeline(tickNanos, perSecond);
        ticks = loop.scheduleWithFixedDelay(this::tick, 0, TICK_NANOS, TimeUnit.NANOSECONDS);
    }

    public Timeline timeline() {
        return timeline;
    }

    /** The longest time that the generator itself was behind since the last call. */
    public double takeLongestStallMillis() {
        return longestStallNanos.getAndSet(0) / 1e6;
    }

    private void tick() {
        long nowNanos = System.nanoTime();
        longestStallNanos.accumulateAndGet(nowNanos - tickNanos - TICK_NANOS, Math::max);
        if (timeline.slotAt(nowNanos) != timeline.slotAt(tickNanos)) {
            lanes.forEach(lane -> lane.expire(nowNanos - HttpsClients.TIMEOUT.toNanos()));
        }
        tickNanos = nowNanos;
        send(nowNanos);
    }

    private void send(long nowNanos) {
        while (pace.isDue(nowNanos - QUEUE_NANOS)) {
            timeline.record(pace.take(nowNanos), nowNanos, false);
        }
        while (!idle.isEmpty() && pace.isDue(nowNanos)) {
            Lane lane = idle.iterator().next();
            idle.remove(lane);
            lane.send(pace.take(nowNanos));
        }
    }

    @Override
    public void close() {
        ticks.cancel(false);
        loop.submit(() -> {
                    idle.clear();
                    lanes.forEach(Lane::hangUp);
                })
                .syncUninterruptibly();
    }

    private final class Owner implements LaneOwner {
        @Override
        public void answered(long dueNanos) {
            timeline.record(dueNanos, System.nanoTime(), true);
        }

        @Override
        public void failed(long dueNanos, ErrorKind kind) {
            timeline.record(dueNanos, System.nanoTime(), false);
        }

        @Override
        public void free(Lane lane) {
            idle.add(lane);
        }

        @Override
        public void down(Lane lane) {
            idle.add(lane);
        }

        /** Sends only what the last tick left, so that the requests of a tick stay one batch. */
        @Override
        public void readComplete() {
            send(tickNanos);
        }
    }
}

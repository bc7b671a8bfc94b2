package io.millrace.healthcheck.name;

import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An event loop on which a DNS query times out when the test's server drops it, and never because the machine is slow. */
final class ResolverLoop extends SingleThreadIoEventLoop {

    /** The query timeout to configure. It is longer than any test, and no other timer has this delay. */
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(777);

    /** Time in which the resolver can read a malformed response before its query times out. */
    private static final long GRACE_MILLIS = 5;

    /** Owned by the loop's thread. */
    private final Map<ScheduledFuture<?>, Runnable> timeouts = new HashMap<>();

    ResolverLoop() {
        super(null, new DefaultThreadFactory("resolver"), NioIoHandler.newFactory());
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        ScheduledFuture<?> timer = super.schedule(task, delay, unit);
        if (unit.toNanos(delay) == QUERY_TIMEOUT.toNanos()) {
            timeouts.put(timer, task);
        }
        return timer;
    }

    /** Lets the queries that wait for a response time out. Any thread may call it. */
    void timeOutQueries() {
        execute(() -> {
            timeouts.forEach((timer, task) -> {
                if (timer.cancel(false)) {
                    ScheduledFuture<?> unused = schedule(task, GRACE_MILLIS, TimeUnit.MILLISECONDS);
                }
            });
            timeouts.clear();
        });
    }
}

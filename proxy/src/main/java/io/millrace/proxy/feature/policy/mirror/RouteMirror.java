package io.millrace.proxy.feature.policy.mirror;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.traffic.policy.Mirror;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** The mirror of one route: chooses the requests, bounds their copies and counts how the statuses compare. */
@NullMarked
final class RouteMirror implements Mirror {
    private static final String POLICY = "mirror";
    private static final int FIRST_CLASS = 2;
    private static final int CLASSES = 4;

    /** What the copies in progress hold. It survives a reload, as they do. */
    private record Usage(AtomicInteger requests, AtomicLong bytes) {}

    private final MirrorConfig config;
    private final Pool pool;
    private final Usage usage;
    private final PolicyCounter sent;
    private final PolicyCounter dropped;
    private final PolicyCounter aborted;
    private final PolicyCounter failed;
    private final PolicyCounter same;

    /** By the status class of the original, then that of the copy. */
    private final PolicyCounter[][] different = new PolicyCounter[CLASSES][CLASSES];

    RouteMirror(MirrorConfig config, PolicyContext context) {
        PolicyScope scope = context.scope();
        this.config = config;
        pool = context.pool(config.pool());
        usage = scope.keep(context.owner(), Usage.class, () -> new Usage(new AtomicInteger(), new AtomicLong()));
        sent = scope.counter(POLICY, "sent");
        dropped = scope.counter(POLICY, "dropped");
        aborted = scope.counter(POLICY, "aborted");
        failed = scope.counter(POLICY, "failed");
        same = scope.counter(POLICY, "same");
        for (int from = 0; from < CLASSES; from++) {
            for (int to = 0; to < CLASSES; to++) {
                different[from][to] =
                        scope.counter(POLICY, (FIRST_CLASS + from) + "xx_to_" + (FIRST_CLASS + to) + "xx");
            }
        }
    }

    @Override
    public boolean admit(Request request, Pool chosen) {
        // A listener's mirror, or a split, can name the request's own pool, which must not run it twice.
        if (chosen.name().equals(pool.name()) || request.worker().random().nextDouble() >= config.share()) {
            return false;
        }
        boolean room = usage.requests().incrementAndGet() <= config.maxRequests();
        if (!room) {
            usage.requests().decrementAndGet();
        }
        request.record(room ? sent : dropped);
        return room;
    }

    @Override
    public Pool pool() {
        return pool;
    }

    @Override
    public long timeoutNanos() {
        return config.timeout().toNanos();
    }

    @Override
    public boolean reserve(long bytes) {
        boolean room = usage.bytes().addAndGet(bytes) <= config.maxBufferBytes();
        if (!room) {
            release(bytes);
        }
        return room;
    }

    @Override
    public void release(long bytes) {
        usage.bytes().addAndGet(-bytes);
    }

    @Override
    public void onEnd(Result result) {
        usage.requests().decrementAndGet();
        if (result != Result.RESPONDED) {
            (result == Result.FAILED ? failed : aborted).increment();
        }
    }

    @Override
    public void compare(int originalStatus, int copyStatus) {
        (originalStatus == copyStatus ? same : different[statusClass(originalStatus)][statusClass(copyStatus)])
                .increment();
    }

    /** A backend may send any three digits. */
    private static int statusClass(int status) {
        return Math.max(0, Math.min(CLASSES - 1, status / 100 - FIRST_CLASS));
    }
}

package io.millrace.proxy.feature.policy.mirror;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The mirror of one route: chooses the requests, bounds their copies and counts how the statuses compare. */
@NullMarked
final class RouteMirror implements RequestBodyStage.Factory {
    /** How a copy has ended. */
    enum Result {
        /** Also if the response was cut off, as an endless one always is. */
        RESPONDED,
        /** The pool gave no response. */
        FAILED,
        /** It was given up for want of room, or because the body of the original did not arrive whole. */
        ABORTED
    }

    private static final String POLICY = "mirror";
    private static final int FIRST_CLASS = 2;
    private static final int CLASSES = 4;

    /** 2^64 divided by the golden ratio. Its multiples spread evenly, and repeat no pattern of the requests. */
    private static final long GOLDEN_STEP = 0x9E3779B97F4A7C15L;

    /** What the copies in progress hold, and the position of the sampling. It survives a reload, as they do. */
    private record Usage(AtomicInteger requests, AtomicLong bytes, AtomicLong position) {}

    private final MirrorConfig config;
    private final PoolRef pool;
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
        usage = scope.keep(
                context.owner(), Usage.class, () -> new Usage(new AtomicInteger(), new AtomicLong(), new AtomicLong()));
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
    public @Nullable RequestBodyStage open(Request request, Pool chosen, boolean bodyFollows) {
        // A listener's mirror, or a split, can name the request's own pool, which must not run it twice.
        boolean ownPool = chosen.name().equals(pool.get().name());
        if (ownPool || request.head().upgradeRequested() || !isSampled()) {
            return null;
        }
        boolean room = usage.requests().incrementAndGet() <= config.maxRequests();
        if (!room) {
            usage.requests().decrementAndGet();
        }
        request.record(room ? sent : dropped);
        return room ? MirroredRequest.start(this, request, pool.get(), bodyFollows) : null;
    }

    /** Random choices would often miss the share of a few hundred requests by a tenth. */
    private boolean isSampled() {
        return config.share() >= 1 || (usage.position().addAndGet(GOLDEN_STEP) >>> 11) * 0x1p-53 < config.share();
    }

    /** How long a copy may go on after the original has ended. */
    long timeoutNanos() {
        return config.timeout().toNanos();
    }

    /** Takes room for body bytes that wait for the pool. Returns false if there is none. */
    boolean reserve(long bytes) {
        boolean room = usage.bytes().addAndGet(bytes) <= config.maxBufferBytes();
        if (!room) {
            release(bytes);
        }
        return room;
    }

    void release(long bytes) {
        usage.bytes().addAndGet(-bytes);
    }

    /** A copy is over, and holds nothing any more. Called once for each copy. */
    void onEnd(Result result) {
        usage.requests().decrementAndGet();
        if (result != Result.RESPONDED) {
            (result == Result.FAILED ? failed : aborted).increment();
        }
    }

    /** Both a copy and its original have ended with a status. */
    void compare(int originalStatus, int copyStatus) {
        (originalStatus == copyStatus ? same : different[statusClass(originalStatus)][statusClass(copyStatus)])
                .increment();
    }

    /** A backend may send any three digits. */
    private static int statusClass(int status) {
        return Math.max(0, Math.min(CLASSES - 1, status / 100 - FIRST_CLASS));
    }
}

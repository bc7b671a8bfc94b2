package io.millrace.proxy.backend.overload;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How long each kind of request takes at one endpoint without a queue. A latency divided by that is its <i>stretch</i>. Both are
 * kept as logarithms, so that a few very slow requests weigh little.
 *
 * <p>Threading: any thread, without a lock. A race costs one observation.
 */
@NullMarked
final class Baseline {
    /** What schedulers and collectors add. It is added to all latencies, so that a quick service may have a longer queue. */
    static final long JITTER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int TRUSTED = 8;

    private static final class Mean {
        double log;
        double weight;
        long learnedNanos;

        /** Follows a rise at once, and includes the waits of clients that left. */
        long recentNanos;

        void add(double sample, double sampleWeight, long nowNanos) {
            double faded = weight * Math.exp(-sampleWeight * Math.max(0, nowNanos - learnedNanos) / MEMORY_NANOS);
            weight = Math.max(Math.min(weight, 4 * TRUSTED), faded) + sampleWeight;
            log += (weight > TRUSTED ? Math.max(-1.5, Math.min(sample - log, 1.5)) : sample - log)
                    * sampleWeight
                    / weight;
            learnedNanos = nowNanos;
        }
    }

    private final @Nullable Mean[] byKind = new Mean[RequestKinds.COUNT];
    /** Whether it comes from a long enough calm. If not, it may include a queue. */
    volatile boolean settled;

    private final Mean all = new Mean();

    static double log(long latencyNanos) {
        return Math.log((double) latencyNanos + JITTER_NANOS);
    }

    private static long nanos(double log) {
        return Math.max(1, Math.round(Math.exp(log)) - JITTER_NANOS);
    }

    private Mean of(long kind) {
        int index = RequestKinds.index(kind);
        Mean mean = byKind[index];
        if (mean == null) {
            mean = new Mean();
            byKind[index] = mean;
        }
        return mean;
    }

    void learn(long kind, long latencyNanos, double weight, long nowNanos) {
        all.add(log(latencyNanos), weight, nowNanos);
        of(kind).add(log(latencyNanos), weight, nowNanos);
    }

    void restore(long typicalNanos, long nowNanos) {
        if (typicalNanos > 0) {
            all.log = log(typicalNanos);
            all.weight = 4 * TRUSTED;
            all.learnedNanos = nowNanos;
        }
    }

    /** Starts from a sibling's latency if it has few responses. Those are the quickest, and would keep the limit low. */
    void borrow(Baseline other, long nowNanos) {
        if (all.weight < 4 * TRUSTED) {
            restore(Math.max(typicalNanos(), other.typicalNanos()), nowNanos);
        }
    }

    boolean trusted() {
        return all.weight >= TRUSTED;
    }

    /** 0 before the first response. */
    long typicalNanos() {
        return all.weight == 0 ? 0 : nanos(all.log);
    }

    /** A kind with few responses leans on the others. */
    private double logOf(long kind) {
        Mean own = of(kind);
        return all.log + (own.log - all.log) * Math.min(1, own.weight / TRUSTED);
    }

    double stretch(long kind, long latencyNanos) {
        return all.weight == 0 ? 0 : log(latencyNanos) - logOf(kind);
    }

    void observe(long kind, long waitedNanos) {
        Mean own = of(kind);
        own.recentNanos = Math.max(waitedNanos, own.recentNanos - own.recentNanos / 4);
    }

    boolean costly(long kind) {
        return logOf(kind) > all.log + 0.7;
    }

    boolean observed(long kind) {
        return of(kind).recentNanos > 0;
    }

    /** Whether a kind is much quicker than the limited requests and not delayed, so that limiting it would gain nothing. */
    boolean cheap(long kind, long limitedNanos) {
        long recentNanos = of(kind).recentNanos;
        return recentNanos > 0 && recentNanos < Math.min(limitedNanos / 3, 2 * (nanos(logOf(kind)) + JITTER_NANOS));
    }
}

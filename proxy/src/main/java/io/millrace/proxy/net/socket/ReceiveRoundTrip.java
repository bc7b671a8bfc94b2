package io.millrace.proxy.net.socket;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The current round trip of a socket that receives data.
 *
 * <p>Why: the kernel's minimum comes from what the socket sends. For an upload that is only the handshake, which a SYN
 * proxy nearby may have answered. The kernel's estimate from received data follows the real path, but also rises whenever
 * the reader pauses. So its lowest value in a period counts, and only if the reader was waiting for the network.
 *
 * <p>Threading: the socket's worker.
 */
@NullMarked
final class ReceiveRoundTrip {
    static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The resolution of TCP timestamps. */
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A shorter estimate is mostly rounding and scheduling. */
    private static final long NOISE_MICROS = 5_000;

    private long shortestMicros;
    private long estimateMicros;
    private long lowestInPeriodMicros;
    private long periodBeganNanos;
    private long sampledNanos;
    private boolean keptUpInPeriod;

    boolean isDue(long nowNanos) {
        return shortestMicros == 0 || nowNanos - sampledNanos >= SAMPLE_NANOS;
    }

    /** @param keptUp whether the reader has emptied the socket as soon as the data arrived */
    void sample(long minRttMicros, long receiveRttMicros, boolean keptUp, long nowNanos) {
        long reportedMicros = receiveRttMicros < NOISE_MICROS ? 0 : receiveRttMicros;
        estimateMicros = Math.min(estimateMicros, reportedMicros);
        keptUpInPeriod |= keptUp;
        lowestInPeriodMicros = Math.min(lowestInPeriodMicros, reportedMicros);
        if (shortestMicros == 0 || nowNanos - periodBeganNanos >= PERIOD_NANOS) {
            estimateMicros = keptUpInPeriod ? lowestInPeriodMicros : estimateMicros;
            keptUpInPeriod = false;
            lowestInPeriodMicros = reportedMicros;
            periodBeganNanos = nowNanos;
        }
        shortestMicros = Math.max(1, minRttMicros);
        sampledNanos = nowNanos;
    }

    long micros() {
        return Math.max(shortestMicros, estimateMicros);
    }
}

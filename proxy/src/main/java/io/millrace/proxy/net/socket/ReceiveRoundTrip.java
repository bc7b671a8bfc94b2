package io.millrace.proxy.net.socket;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The current round trip of a socket that receives data.
 *
 * <p>Why: the kernel's minimum comes from what the socket sends. For an upload that is only the handshake, which a SYN
 * proxy nearby may have answered. The kernel's estimate from received data follows the real path, but also rises whenever
 * the reader pauses. So it counts only after a whole period in which the reader kept up.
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

    boolean isDue(long nowNanos) {
        return shortestMicros == 0 || nowNanos - sampledNanos >= SAMPLE_NANOS;
    }

    /** @param backlog whether much of the receive buffer was waiting to be read */
    void sample(long minRttMicros, long receiveRttMicros, boolean backlog, long nowNanos) {
        long reportedMicros = receiveRttMicros < NOISE_MICROS ? 0 : receiveRttMicros;
        estimateMicros = Math.min(estimateMicros, reportedMicros);
        long trustedMicros = backlog ? estimateMicros : reportedMicros;
        lowestInPeriodMicros = Math.min(lowestInPeriodMicros, trustedMicros);
        if (shortestMicros == 0 || nowNanos - periodBeganNanos >= PERIOD_NANOS) {
            estimateMicros = lowestInPeriodMicros;
            lowestInPeriodMicros = trustedMicros;
            periodBeganNanos = nowNanos;
        }
        shortestMicros = Math.max(1, minRttMicros);
        sampledNanos = nowNanos;
    }

    long micros() {
        return Math.max(shortestMicros, estimateMicros);
    }
}

package io.millrace.healthcheck.slow;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * What the clients of one kind of request get from a suspect, and so what a trial may cost them.
 *
 * @param losing whether most of them get no response
 * @param timeoutNanos the time for a trial. An endpoint as slow as the suspect meets it, so that no client waits twice
 */
@NullMarked
record ClientWaits(boolean losing, long timeoutNanos) {

    /** Enough to show that a trial is late. */
    private static final long MIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MIN_LOST = 4;

    static final ClientWaits UNKNOWN = new ClientWaits(false, MIN_TIMEOUT_NANOS);

    static ClientWaits of(List<Sample> samples, long nowNanos) {
        List<Sample> late = samples.stream()
                .filter(sample -> sample.waitedNanos(nowNanos) > Sample.LATE_NANOS)
                .toList();
        long longestNanos = late.stream()
                .filter(sample -> sample.state != Sample.State.WAITING)
                .mapToLong(sample -> sample.waitedNanos(nowNanos))
                .max()
                .orElse(0);
        long timeoutNanos = Math.max(MIN_TIMEOUT_NANOS, longestNanos + longestNanos / 4);
        long lost = late.stream().filter(sample -> sample.lost).count();
        // A client that waits longer than all who have left is a patient one.
        long kept = late.stream()
                .filter(sample -> !sample.lost
                        && (sample.state != Sample.State.WAITING || sample.waitedNanos(nowNanos) > timeoutNanos))
                .count();
        return new ClientWaits(lost >= MIN_LOST && lost > kept, timeoutNanos);
    }
}

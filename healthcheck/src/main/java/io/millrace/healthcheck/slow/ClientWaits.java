package io.millrace.healthcheck.slow;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * What the clients of one kind of request get from a suspect, and so what a trial may cost them.
 *
 * @param timeoutNanos the time for a trial. An endpoint that is as slow as the suspect meets it
 */
@NullMarked
record ClientWaits(Service service, long timeoutNanos) {

    /** Each allows more requests to be trials than the one before. */
    enum Service {
        /** They get responses that a trial would discard, so it would only make them wait twice. */
        SERVED_HERE_ONLY,
        SERVED,
        /** Most get no response, which may be normal: clients renew their long polls. */
        UNANSWERED,
        /** Most fail, or leave long after they would usually be served. */
        LOST
    }

    /** Enough to show that a trial is late. */
    private static final long MIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MIN_LOST = 4;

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
        // A client that waits longer than all who have left is a patient one.
        List<Sample> decided = late.stream()
                .filter(sample -> sample.state != Sample.State.WAITING || sample.waitedNanos(nowNanos) > timeoutNanos)
                .toList();
        long usualNanos = Sample.medianNanos(samples.stream()
                .filter(sample -> sample.state == Sample.State.SERVED)
                .toList());
        Predicate<Sample> unanswered = sample -> sample.state == Sample.State.UNANSWERED;
        Predicate<Sample> overdue = sample -> usualNanos >= 0 && sample.waitedNanos(nowNanos) > 2 * usualNanos;
        if (mostly(decided, unanswered.and(overdue).or(sample -> sample.failed))) {
            return new ClientWaits(Service.LOST, timeoutNanos);
        } else if (mostly(decided, unanswered.or(sample -> sample.failed))) {
            return new ClientWaits(Service.UNANSWERED, timeoutNanos);
        }
        return samples.stream().anyMatch(sample -> sample.unfit)
                ? new ClientWaits(Service.SERVED_HERE_ONLY, MIN_TIMEOUT_NANOS)
                : new ClientWaits(Service.SERVED, timeoutNanos);
    }

    private static boolean mostly(List<Sample> samples, Predicate<Sample> test) {
        long count = samples.stream().filter(test).count();
        return count >= MIN_LOST && 2 * count > samples.size();
    }

    ClientWaits atLeast(Service least) {
        return service.compareTo(least) >= 0 ? this : new ClientWaits(least, timeoutNanos);
    }

    boolean allows(Trial.Cost cost) {
        return switch (service) {
            case SERVED_HERE_ONLY -> false;
            case SERVED -> cost == Trial.Cost.LOW;
            case UNANSWERED -> cost != Trial.Cost.UNREPEATABLE;
            case LOST -> true;
        };
    }
}

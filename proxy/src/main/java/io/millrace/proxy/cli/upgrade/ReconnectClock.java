package io.millrace.proxy.cli.upgrade;

import io.millrace.proxy.cli.upgrade.WorkerLoad.Times;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The time by which TLS clients move to the successor. It runs faster while the workers of both processes have time to
 * spare. Otherwise the successor's code is not compiled far enough for more load, or its compiler needs the core.
 */
@NullMarked
final class ReconnectClock {

    private static final int SPEED_UP = 5;

    /** Of one core for each of this process's workers. */
    private static final double SPARE_BELOW = 0.6;

    private final Supplier<List<Times>> own;
    private final Supplier<List<Times>> successor;
    private long lastElapsedNanos;
    private long lastRunNanos;
    private long nanos;

    ReconnectClock(Supplier<List<Times>> own, Supplier<List<Times>> successor) {
        this.own = own;
        this.successor = successor;
        lastRunNanos = runNanos(own.get()) + runNanos(successor.get());
    }

    /** Advances to {@code elapsedNanos} since its creation, and returns at least that. */
    long advance(long elapsedNanos) {
        List<Times> workers = own.get();
        long runNanos = runNanos(workers) + runNanos(successor.get());
        long passedNanos = elapsedNanos - lastElapsedNanos;
        boolean spare = runNanos - lastRunNanos < SPARE_BELOW * workers.size() * passedNanos;
        nanos += spare ? SPEED_UP * passedNanos : passedNanos;
        lastElapsedNanos = elapsedNanos;
        lastRunNanos = runNanos;
        return nanos;
    }

    private static long runNanos(List<Times> workers) {
        return workers.stream().mapToLong(Times::runNanos).sum();
    }
}

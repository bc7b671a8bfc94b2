package io.millrace.proxy.feature.drill.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Cumulative counters over time, read by linear interpolation. Immutable.
 *
 * @param samples in the order of time
 */
@NullMarked
record Timeline(List<Sample> samples) {
    static final int REQUESTS = 0;
    static final int FAILED = 1;
    static final int RETRIED = 2;
    /** Requests that went to the drill's targets. */
    static final int AT_TARGETS = 3;
    /** Requests that would have gone to the targets without the drill, in units of 1/{@link #SCALE}. */
    static final int EXPECTED = 4;
    /** The index of the first counter that belongs to a {@link Series}. */
    static final int FIRST_SERIES = 5;

    static final double SCALE = 1000;

    Timeline {
        samples = List.copyOf(samples);
        if (samples.isEmpty()) {
            throw new IllegalArgumentException("a timeline needs a sample");
        }
    }

    /** The counters at one instant, relative to the start of the drill on the node. A counter that is absent is 0. */
    @SuppressWarnings("ArrayRecordComponent") // Never changed or compared; thousands of boxed values would be wasteful.
    record Sample(long millis, long[] counts) {
        long count(int counter) {
            return counter < counts.length ? counts[counter] : 0;
        }
    }

    /** A counter at any instant. It is constant before the first sample and after the last. */
    double at(int counter, long millis) {
        int low = 0;
        int high = samples.size() - 1;
        if (millis <= samples.get(low).millis() || millis >= samples.get(high).millis()) {
            return samples.get(millis >= samples.get(high).millis() ? high : low)
                    .count(counter);
        }
        while (high - low > 1) {
            int middle = (low + high) >>> 1;
            if (samples.get(middle).millis() <= millis) {
                low = middle;
            } else {
                high = middle;
            }
        }
        return interpolate(samples.get(low), samples.get(high), counter, millis);
    }

    double between(int counter, long fromMillis, long toMillis) {
        return at(counter, toMillis) - at(counter, fromMillis);
    }

    long lastMillis() {
        return samples.get(samples.size() - 1).millis();
    }

    /**
     * Drops samples until {@code size} are left, each time the one that its neighbours predict best. Steady traffic so
     * needs few samples, and every change of a rate keeps its exact time.
     */
    Timeline thinned(int size, LongPredicate keep) {
        List<Sample> left = new ArrayList<>(samples);
        List<Double> errors = new ArrayList<>();
        for (int i = 0; i < left.size(); i++) {
            errors.add(error(left, i, keep));
        }
        while (left.size() > size) {
            int best = errors.indexOf(Collections.min(errors));
            if (errors.get(best).isInfinite()) {
                break;
            }
            left.remove(best);
            errors.remove(best);
            errors.set(best - 1, error(left, best - 1, keep));
            errors.set(best, error(left, best, keep));
        }
        return new Timeline(left);
    }

    private static double error(List<Sample> samples, int index, LongPredicate keep) {
        Sample sample = samples.get(index);
        if (index == 0 || index == samples.size() - 1 || keep.test(sample.millis())) {
            return Double.POSITIVE_INFINITY;
        }
        double error = 0;
        for (int counter = 0; counter < sample.counts().length; counter++) {
            double guess = interpolate(samples.get(index - 1), samples.get(index + 1), counter, sample.millis());
            error = Math.max(error, Math.abs(guess - sample.count(counter)) / (counter == EXPECTED ? SCALE : 1));
        }
        return error;
    }

    private static double interpolate(Sample before, Sample after, int counter, long millis) {
        double part = (double) (millis - before.millis()) / Math.max(1, after.millis() - before.millis());
        return before.count(counter) + part * (double) (after.count(counter) - before.count(counter));
    }
}

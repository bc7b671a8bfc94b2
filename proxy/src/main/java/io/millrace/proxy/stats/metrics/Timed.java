package io.millrace.proxy.stats.metrics;

import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.Statistic;
import io.millrace.proxy.stats.tally.Histogram;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.Iterator;
import java.util.List;

/**
 * One phase of all that a tally has, as a meter holds it: how often and how long, and for those who know this type the whole histogram.
 *
 * <p>Why not a timer of Micrometer: those want to be told of each latency where it happens, and keep their own counts.
 */
public record Timed(Tally tally, Phase phase) implements Iterable<Measurement> {

    @Override
    public Iterator<Measurement> iterator() {
        return List.of(
                        new Measurement(() -> (double) histogram().total(), Statistic.COUNT),
                        new Measurement(() -> histogram().sumNanos() / 1e9, Statistic.TOTAL_TIME))
                .iterator();
    }

    Histogram histogram() {
        Histogram histogram = histogramOrNull();
        return histogram == null ? Histogram.EMPTY : histogram;
    }

    /** Null where nothing was timed yet. */
    public Histogram histogramOrNull() {
        return tally.histogramOrNull(phase);
    }
}

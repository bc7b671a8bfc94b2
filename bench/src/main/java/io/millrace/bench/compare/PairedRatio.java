package io.millrace.bench.compare;

import java.util.Locale;
import org.apache.commons.math3.distribution.BinomialDistribution;

/**
 * How two contenders compare within rounds, where both meet the machine at the same pace: the median of the rounds' ratios, and its confidence interval
 * of at least 95 %.
 *
 * <p>Spec: the interval of the sign test, between two of the sorted ratios; it takes rounds to be independent, and nothing else for granted.
 *
 * @param median NaN without a round
 * @param low NaN, as is {@code high}, with fewer than six rounds, which are too few
 */
public record PairedRatio(double median, double low, double high) {
    private static final double ERROR_ON_EACH_SIDE = 0.025;

    /** Of one ratio for each round. */
    public static PairedRatio of(double... ratios) {
        double[] sorted = Summary.sortedNumbers(ratios);
        int rank = new BinomialDistribution(sorted.length, 0.5).inverseCumulativeProbability(ERROR_ON_EACH_SIDE);
        return rank == 0
                ? new PairedRatio(Summary.median(sorted), Double.NaN, Double.NaN)
                : new PairedRatio(Summary.median(sorted), sorted[rank - 1], sorted[sorted.length - rank]);
    }

    /** As in {@code 1.02 (1.01 to 1.04)}. */
    public String text() {
        return Double.isNaN(low)
                ? String.format(Locale.ROOT, "%.2f", median)
                : String.format(Locale.ROOT, "%.2f (%.2f to %.2f)", median, low, high);
    }
}

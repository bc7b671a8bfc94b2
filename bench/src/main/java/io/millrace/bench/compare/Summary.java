package io.millrace.bench.compare;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Medians over the rounds, and ratios to the best peer. */
record Summary(List<Run> runs) {

    /** The contenders in the order in which they first appear. */
    List<String> contenders() {
        return runs.stream().map(Run::contender).distinct().toList();
    }

    /** Those of one side. */
    List<String> contenders(Contender.Side side) {
        return runs.stream()
                .filter(run -> run.side() == side)
                .map(Run::contender)
                .distinct()
                .toList();
    }

    Run firstRun(String contender) {
        return runs.stream()
                .filter(run -> run.contender().equals(contender))
                .findFirst()
                .orElseThrow();
    }

    boolean has(String study) {
        return runs.stream().anyMatch(run -> run.study().equals(study));
    }

    /** The median of a figure over the rounds, NaN when it was not measured. */
    double median(String study, String contender, Figure figure) {
        return median(values(study, contender, figure));
    }

    /** In the order of the rounds, with NaN for a run that lacks the figure. */
    private double[] values(String study, String contender, Figure figure) {
        return runs.stream()
                .filter(run -> run.study().equals(study) && run.contender().equals(contender))
                .mapToDouble(run -> run.value(figure))
                .toArray();
    }

    /** The middle one of the values, the mean of the two in the middle of an even number, NaN of none. */
    static double median(double... values) {
        double[] sorted = sortedNumbers(values);
        if (sorted.length == 0) {
            return Double.NaN;
        }
        int middle = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    /** Those that are not NaN, the least first. */
    static double[] sortedNumbers(double... values) {
        return Arrays.stream(values)
                .filter(value -> !Double.isNaN(value))
                .sorted()
                .toArray();
    }

    /** The best median among the peers from the packages, NaN without one. */
    double bestPeer(String study, Figure figure) {
        return median(valuesOfBestPeer(study, figure));
    }

    private double[] valuesOfBestPeer(String study, Figure figure) {
        Comparator<double[]> byMedian = Comparator.comparingDouble(Summary::median);
        return contenders(Contender.Side.PEER).stream()
                .map(peer -> values(study, peer, figure))
                .filter(values -> !Double.isNaN(median(values)))
                .max(figure.moreIsBetter() ? byMedian : byMedian.reversed())
                .orElse(new double[0]);
    }

    /** A contender over the best peer, round by round: above 1 is ahead where more is better, below 1 where less is. */
    PairedRatio ratio(String study, String contender, Figure figure) {
        return paired(values(study, contender, figure), valuesOfBestPeer(study, figure));
    }

    /** A contender over one peer, round by round. */
    PairedRatio ratio(String study, String contender, String peer, Figure figure) {
        return paired(values(study, contender, figure), values(study, peer, figure));
    }

    private static PairedRatio paired(double[] own, double[] peer) {
        return PairedRatio.of(IntStream.range(0, Math.min(own.length, peer.length))
                .mapToDouble(round -> own[round] / peer[round])
                .toArray());
    }

    /** What went wrong in runs of a study, by contender and kind; empty when nothing did. */
    List<String> errors(String study) {
        return runs.stream()
                .filter(run -> run.study().equals(study) && !run.errors().isEmpty())
                .map(run -> run.contender() + ", round " + run.round() + ": " + run.errors())
                .toList();
    }

    /** The runs of a study that did not hold their rate, by contender and round: a median over the rounds would hide them. */
    List<String> missedRates(String study) {
        return runs.stream()
                .filter(run -> run.study().equals(study) && run.missedItsRate())
                .map(run -> run.contender() + ", round " + run.round())
                .toList();
    }
}

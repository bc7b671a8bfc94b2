package io.millrace.proxy.control.report;

import org.jspecify.annotations.NullMarked;

/** Percentages as commands and reports show them. A share is a part of 1. */
@NullMarked
public final class Percent {

    private Percent() {}

    /** For a value that is in percent already: "70 %" or "0.4 %". */
    public static String coarse(double percent) {
        return Words.decimal(percent, percent > 0 && percent < 1 ? 1 : 0) + " %";
    }

    /** For example "33.3 %" or "0.25 %". */
    public static String fine(double share) {
        return trimmed(share, share < 0.01 ? 2 : 1) + " %";
    }

    /** For example "33.3%" or "100%". */
    public static String compact(double share) {
        return trimmed(share, 1) + "%";
    }

    private static String trimmed(double share, int decimals) {
        return Words.decimal(100 * share, decimals).replaceFirst("\\.?0+$", "");
    }
}

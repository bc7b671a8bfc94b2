package io.millrace.proxy.feature.drill.report;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Numbers as reports show them. */
@NullMarked
final class Units {
    private Units() {}

    static String time(long millis) {
        if (millis < 1_000) {
            return millis + " ms";
        }
        if (millis < 120_000) {
            return decimal((double) millis / 1_000, millis < 10_000 ? 2 : 1) + " s";
        }
        long seconds = millis / 1_000;
        return seconds < 7_200
                ? seconds / 60 + " min" + (seconds % 60 == 0 ? "" : " " + seconds % 60 + " s")
                : seconds / 3_600 + " h" + (seconds % 3_600 < 60 ? "" : " " + seconds % 3_600 / 60 + " min");
    }

    static String number(double value) {
        return value < 100 ? decimal(value, 1) : String.format(Locale.ROOT, "%,.0f", value);
    }

    static String count(long count, String noun) {
        return number((double) count) + " " + noun + (count == 1 ? "" : "s");
    }

    static double rounded(double value, int digits) {
        return BigDecimal.valueOf(value).setScale(digits, RoundingMode.HALF_UP).doubleValue();
    }

    static String decimal(double value, int digits) {
        return BigDecimal.valueOf(rounded(value, digits)).stripTrailingZeros().toPlainString();
    }
}

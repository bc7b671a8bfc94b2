package io.millrace.proxy.control.report;

import io.millrace.proxy.config.OverrideScope;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Figures of a node as people read them. A figure that is missing is a dash. */
public final class Words {

    private static final String[] BYTES = {"B", "KiB", "MiB", "GiB", "TiB"};

    /** By ordinal. A large status has hundreds of thousands of them. */
    private static final ClassValue<List<String>> CONSTANTS = new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> type) {
            return Stream.of(type.getEnumConstants())
                    .map(constant ->
                            ((Enum<?>) constant).name().toLowerCase(Locale.ROOT).replace('_', '-'))
                    .toList();
        }
    };

    private Words() {}

    public static String millis(double millis) {
        return decimal(millis, millis < 10 ? 1 : 0) + " ms";
    }

    /** As {@code %.Nf}, which is too slow for tables of thousands of rows. */
    static String decimal(double value, int decimals) {
        return Double.isFinite(value)
                ? BigDecimal.valueOf(value)
                        .setScale(decimals, RoundingMode.HALF_UP)
                        .toPlainString()
                : Double.toString(value);
    }

    public static String p99(LatencyReport latencyOrNull) {
        return latencyOrNull == null ? "-" : millis(latencyOrNull.p99Millis());
    }

    public static String bytes(@Nullable Long bytes) {
        if (bytes == null) {
            return "-";
        }
        double size = bytes;
        int unit = 0;
        while (size >= 1024 && unit < BYTES.length - 1) {
            size /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, size < 10 && unit > 0 ? "%.1f %s" : "%.0f %s", size, BYTES[unit]);
    }

    /** A time that has passed, in its largest unit. */
    public static String lasting(long millis) {
        long seconds = millis / 1000;
        if (seconds < 120) {
            return seconds + " s";
        }
        if (seconds < 2 * 3600) {
            return seconds / 60 + " min";
        }
        return seconds < 2 * 86_400 ? seconds / 3600 + " h" : seconds / 86_400 + " d";
    }

    /** An instant to the second. */
    public static String instant(@Nullable Instant instant) {
        return instant == null ? "-" : instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }

    public static String list(List<String> texts) {
        return String.join(", ", texts);
    }

    /** At most three names, and the number of the others. */
    static String some(List<String> names) {
        return names.size() <= 3 ? list(names) : list(names.subList(0, 3)) + " and " + (names.size() - 3) + " more";
    }

    /** A constant as the API writes it. Null stands for a constant that only a newer release has. */
    public static String word(@Nullable Enum<?> constant) {
        return constant == null
                ? "unknown"
                : CONSTANTS.get(constant.getDeclaringClass()).get(constant.ordinal());
    }

    /** The end of a sentence about an override. */
    public static String whoAndWhy(@Nullable Instant until, String by, String reason) {
        return (until == null ? "" : ", until " + instant(until)) + ", by " + by
                + (reason.isEmpty() ? "" : ": " + reason);
    }

    /** Empty for a decision that applies to one node. */
    public static String where(@Nullable OverrideScope scope, @Nullable String node) {
        return scope == OverrideScope.CLUSTER ? " (all nodes, from " + node + ")" : "";
    }
}

package io.millrace.proxy.config.schema;

import java.time.Duration;

/** Durations as a configuration writes them, and the rules between two of one section. */
public final class Durations {
    private Durations() {}

    /** The duration that a text such as {@code 30m} says, from {@code min} to {@code max}; null for any other text. */
    public static Duration parseOrNull(String text, String min, String max) {
        try {
            return Scalars.duration(min, max).parse().value(text);
        } catch (Refused refused) {
            return null;
        }
    }

    /** Refuses a lower bound above its upper one, at whichever of them the file says. */
    public static void refuseAbove(Values values, Key<Duration> lower, Key<Duration> upper, Reading reading) {
        if (values == null || !(values.says(lower) || values.says(upper))) {
            return;
        }
        Duration low = values.of(lower);
        Duration high = values.of(upper);
        if (low != null && high != null && low.compareTo(high) > 0) {
            reading.refuse(
                    values.located(values.says(lower) ? lower : upper).spot(),
                    "%s %dms above %s %dms (expected: at most as long)"
                            .formatted(lower.name(), low.toMillis(), upper.name(), high.toMillis()));
        }
    }
}

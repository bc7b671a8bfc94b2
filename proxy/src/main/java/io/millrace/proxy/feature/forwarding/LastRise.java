package io.millrace.proxy.feature.forwarding;

import org.jspecify.annotations.NullMarked;

/** Remembers when a counter last rose. */
@NullMarked
final class LastRise {
    private static final long RECENT_MILLIS = 60_000;

    private long known;
    private long untilMillis = Long.MIN_VALUE;

    /** Notes the counter's value, and returns whether it rose in the last minute. */
    boolean isRecent(long value, long nowMillis) {
        untilMillis = value > known ? nowMillis + RECENT_MILLIS : untilMillis;
        known = value;
        return nowMillis < untilMillis;
    }
}

package io.millrace.proxy.cli.upgrade;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How long an old process serves the connections that cannot move.
 *
 * @param grace for all of them
 * @param longest for those that still carry data or await a response
 */
@NullMarked
record DrainLimits(Duration grace, Duration longest) {
    private static final Duration LONGEST = Duration.ofHours(1);

    /** Longer than the usual intervals of WebSocket pings. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(75);

    /** @param asked the value of {@code --drain}; null for none */
    static DrainLimits of(@Nullable Duration asked, Duration shutdownGrace) {
        return asked != null
                ? new DrainLimits(asked, asked)
                : new DrainLimits(shutdownGrace, Collections.max(List.of(shutdownGrace, LONGEST)));
    }

    boolean extended() {
        return longest.compareTo(grace) > 0;
    }

    /** When a connection that carried data at {@code activeNanos} is closed. Both count from the start of the drain. */
    long closeAtNanos(long activeNanos) {
        return Math.max(grace.toNanos(), activeNanos + MAX_SILENCE.toNanos());
    }

    String describe() {
        return "up to " + grace.toSeconds() + " s"
                + (extended() ? ", or " + longest.toMinutes() + " min while they carry data or await a response" : "");
    }
}

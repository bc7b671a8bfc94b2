package io.millrace.proxy.traffic.route;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What follows for a request from the routes other than its own.
 *
 * @param refused whether a reading of its host or path could escape a check, or the routes of its pool
 * @param targets else the other routes that the readings match, each once; their rate limits apply too
 * @param guards and the guards of the other routes that cover the request
 */
@NullMarked
public record OtherReadings<T>(boolean refused, List<T> targets, List<OtherGuard<T>> guards) {

    static <T> OtherReadings<T> refusal() {
        return new OtherReadings<>(true, List.of(), List.of());
    }
}

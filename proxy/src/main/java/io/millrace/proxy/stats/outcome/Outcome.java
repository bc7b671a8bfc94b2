package io.millrace.proxy.stats.outcome;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** What a client got. Each request, TCP connection and UDP flow has exactly one outcome. */
@NullMarked
public enum Outcome {
    /** A response from a backend or a local action, or the client cancelled before one was due. */
    SERVED,
    /** A 5xx, a timeout or a cut. */
    FAILED,
    /** The client left before the response began, after far longer than is usual for the route. */
    ABANDONED,
    /** The backend failed, and the cache hid it. */
    COVERED,
    /** A queue or a connection, memory or overload limit turned it away. */
    SHED,
    /** A policy, a protocol rule, a missing route or a missing file turned it away. */
    REFUSED;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** Its name in metrics and messages. */
    public String word() {
        return word;
    }
}

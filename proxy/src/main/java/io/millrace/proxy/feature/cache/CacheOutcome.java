package io.millrace.proxy.feature.cache;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** How a request on a route with a cache was served. */
@NullMarked
enum CacheOutcome {
    /** A fresh stored response. */
    HIT,
    /** A stale one, while it is refreshed. */
    STALE,
    /** A stale one, because the backend fails. */
    STALE_ON_ERROR,
    /** The response to another client's request. */
    COLLAPSED,
    /** A stored one, after the backend confirmed it. */
    REVALIDATED,
    /** The backend's response or an error, after a lookup. */
    MISS,
    /** The same without a lookup, as for POST. */
    BYPASS;

    /** Its name in metrics and logs. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

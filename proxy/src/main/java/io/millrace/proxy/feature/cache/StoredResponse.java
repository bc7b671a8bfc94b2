package io.millrace.proxy.feature.cache;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A response that the cache can send. Its body may still be arriving. Threading: any thread. */
@NullMarked
final class StoredResponse {

    /** The objects of one entry, with its place in the index. */
    private static final int OBJECT_BYTES = 750;

    /** Statuses that judge one request, or answer its conditions. They would be wrong for the next client. */
    private static final Set<Integer> ABOUT_THE_REQUEST =
            Set.of(206, 304, 400, 401, 403, 406, 407, 408, 411, 412, 413, 415, 416, 417, 421, 429, 431);

    final int status;
    /** Lines of a head, without Age and Content-Length. */
    final byte[] headers;

    final @Nullable String etag;
    final @Nullable String lastModified;
    final Freshness freshness;
    final Variant variant;
    final StoredBody body;
    final Timing timing;

    /** Whether the last attempt to refresh it failed. */
    volatile boolean failing;
    /** Until when that failure counts. */
    volatile long failingUntilNanos;
    /** When a refresh last failed, or began in the background. */
    volatile long triedNanos;

    StoredResponse(
            int status, HeaderLines headers, Freshness freshness, Variant variant, StoredBody body, Timing timing) {
        this.status = status;
        this.headers = headers.without(List.of("Age")).bytes();
        this.etag = headers.value("ETag");
        this.lastModified = headers.value("Last-Modified");
        this.freshness = freshness;
        this.variant = variant;
        this.body = body;
        this.timing = timing;
        this.triedNanos = timing.receivedNanos() - PoolBreaker.RETRY_NANOS;
    }

    /** Whether a status may be cached without a lifetime from the backend (RFC 9110 section 15.1). */
    static boolean isCacheableByDefault(int status) {
        return switch (status) {
            case 200, 203, 204, 300, 301, 308, 404, 405, 410, 414, 501 -> true;
            default -> false;
        };
    }

    /** Whether a response may be stored, and could ever be used (RFC 9111 section 3). */
    static boolean storable(int status, HeaderLines headers, Freshness freshness, CacheConfig config) {
        boolean byDefault = isCacheableByDefault(status);
        if (!freshness.shareable()
                || ABOUT_THE_REQUEST.contains(status)
                || (!byDefault
                        && Directives.parse(headers.list("Cache-Control")).has("must-understand"))
                || headers.list("Content-Type").toLowerCase(Locale.ROOT).startsWith("text/event-stream")
                || headers.has("Trailer")) {
            return false;
        }
        boolean permitted = freshness.lifetime() != Directives.ABSENT
                || config.ttl(status) != null
                || (byDefault && freshness.isPublic());
        long usableNanos = config.lifetimeNanos(status, freshness)
                + config.whileRevalidateNanos(freshness)
                + config.ifUnreachableNanos(freshness);
        return permitted && (usableNanos > 0 || headers.has("ETag") || headers.has("Last-Modified"));
    }

    long ageNanos(long nowNanos) {
        return TimeUnit.SECONDS.toNanos(freshness.age()) + Math.max(0, nowNanos - timing.receivedNanos());
    }

    /** What is left of its lifetime; 0 or less once it is stale. */
    long leftNanos(CacheConfig config, long nowNanos) {
        return config.lifetimeNanos(status, freshness) - ageNanos(nowNanos);
    }

    boolean failedRecently(long nowNanos) {
        return failing && nowNanos - failingUntilNanos < 0;
    }

    /** Whether stale-if-error lets it take the place of an error. */
    boolean coversError(CacheConfig config, long nowNanos) {
        long ifErrorNanos = config.ifErrorNanos(freshness);
        return status < 500 && ifErrorNanos > 0 && leftNanos(config, nowNanos) + ifErrorNanos > 0;
    }

    /** Whether it may be served while no endpoint can be reached. Only stale-if-error overrules the client's directives. */
    boolean coversUnreachable(CacheConfig config, CacheRequest request, long nowNanos) {
        long leftNanos = leftNanos(config, nowNanos);
        return coversError(config, nowNanos)
                || (status < 500
                        && leftNanos + config.ifUnreachableNanos(freshness) > 0
                        && request.accepts(ageNanos(nowNanos), leftNanos));
    }

    /** What it takes of the cache's size besides its body. Heap counts twice, because the collector needs room too. */
    long indexBytes(String url) {
        int validators = Objects.toString(etag, "").length()
                + Objects.toString(lastModified, "").length();
        return 2L * (OBJECT_BYTES + url.length() + headers.length + validators + variant.heapBytes());
    }
}

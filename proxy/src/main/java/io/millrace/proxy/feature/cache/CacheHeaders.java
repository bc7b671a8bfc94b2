package io.millrace.proxy.feature.cache;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The headers that the cache adds to a stored response.
 *
 * @param status the part of Cache-Status before the TTL
 * @param detail the part after it
 * @param age null for no Age header
 */
@NullMarked
record CacheHeaders(
        String status,
        long ttlSeconds,
        String detail,
        @Nullable String age) {
    String lines() {
        return (age == null ? "" : "Age: " + age + "\r\n") + "Cache-Status: " + status + "; ttl=" + ttlSeconds + detail
                + "\r\n";
    }
}

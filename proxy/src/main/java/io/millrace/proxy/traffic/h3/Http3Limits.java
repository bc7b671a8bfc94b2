package io.millrace.proxy.traffic.h3;

import org.jspecify.annotations.NullMarked;

/**
 * What one client may use.
 *
 * @param maxListBytes the largest header section, counted as RFC 9114 section 4.2.2 does
 * @param headNanos how long a request's headers may take
 * @param bufferBytes held for a slow client, for each stream
 */
@NullMarked
public record Http3Limits(int maxStreams, int maxListBytes, long headNanos, int bufferBytes) {
    /** A larger header section closes the connection. Up to here, a request that is too large gets 431. */
    long maxSectionBytes() {
        return 2L * maxListBytes;
    }
}

package io.millrace.proxy.traffic.h2;

/**
 * What one end of a connection allows the other.
 *
 * @param maxStreams opened by the peer at the same time; 0 for a client, to whom nothing is pushed
 * @param windowBytes received ahead for one stream
 * @param connectionWindowBytes on the way to all streams together; given back as soon as it has come
 * @param headerListBytes announced as the longest list of fields, after decompression; four times as much ends the connection
 * @param tunnels whether extended CONNECT is understood
 * @param windowGrows whether {@link WindowGrowth} may raise {@code windowBytes}
 */
public record Http2Limits(
        int maxStreams,
        int windowBytes,
        int connectionWindowBytes,
        int headerListBytes,
        boolean tunnels,
        boolean windowGrows) {}

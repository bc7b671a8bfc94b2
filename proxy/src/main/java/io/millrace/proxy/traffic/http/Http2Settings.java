package io.millrace.proxy.traffic.http;

/**
 * HTTP/2 on a listener, as of one configuration.
 *
 * @param maxStreams of one connection at the same time
 * @param windowBytes received ahead for one stream
 * @param maxRequests of one connection before it is ended in order, 0 = any number
 * @param maxAgeNanos of one connection before it is ended in order, 0 = any age
 */
public record Http2Settings(int maxStreams, int windowBytes, int maxRequests, long maxAgeNanos) {

    /** For a connection that agreed on HTTP/2 just before the listener was told not to speak it any more. */
    public static final Http2Settings DEFAULT = new Http2Settings(100, 64 * 1024, 0, 0);
}

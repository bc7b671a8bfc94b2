package io.millrace.proxy.stats.trace;

/**
 * One request that this node has passed on, as a part of its trace.
 *
 * <p>Time: in nanoseconds, the end since 1970.
 *
 * @param status that the client was told; 0 for none
 * @param poolOrNull null where it had no route
 * @param endpointOrNull null where none could be reached
 * @param failureOrNull in one word; null for none
 */
public record Span(
        Ids ids,
        Request request,
        long endEpochNanos,
        long tookNanos,
        int status,
        String poolOrNull,
        String endpointOrNull,
        String failureOrNull) {

    /** @param caller the span that the client has told of; 0 where the trace begins here */
    public record Ids(long traceHigh, long traceLow, long span, long caller) {}

    /** @param path without its query, which may hold secrets */
    public record Request(String listener, String method, String host, String path) {}
}

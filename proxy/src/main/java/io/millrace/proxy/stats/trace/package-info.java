/**
 * Requests as spans of their traces, on their way from the workers to who sends them on.
 *
 * <p>Begin with {@link io.millrace.proxy.stats.trace.SpanQueue}. Who reads and writes the field {@code traceparent} is none of this package's business, nor
 * where spans go.
 */
package io.millrace.proxy.stats.trace;

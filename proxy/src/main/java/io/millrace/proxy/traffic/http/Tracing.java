package io.millrace.proxy.traffic.http;

import io.millrace.proxy.stats.trace.SpanQueue;
import java.util.SplittableRandom;

/**
 * What is done about traces.
 *
 * @param listener whose requests these are
 * @param sampledPart of the traces that begin here, from 0 to 1
 * @param spansOrNull where spans go; null for nowhere
 */
public record Tracing(String listener, double sampledPart, SpanQueue spansOrNull) {

    boolean samples(SplittableRandom random) {
        return random.nextDouble() < sampledPart;
    }
}

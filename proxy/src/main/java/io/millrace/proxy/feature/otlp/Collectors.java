package io.millrace.proxy.feature.otlp;

import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.stats.trace.SpanQueue;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Who is told by OTLP what a node counts, and which requests it has passed on.
 *
 * <p>Threading: any thread but a worker. Errors: a collector that fails costs what it was to be told, is counted, and logged once in a while.
 */
public final class Collectors implements AutoCloseable {

    private final String node;
    private final OutgoingHttp http;
    private final Supplier<MeterRegistry> meters;
    private final SpanQueue spans = new SpanQueue(this::tellSpans);
    private final CallCounters metersCalls = new CallCounters();
    private final CallCounters spansCalls = new CallCounters();
    private OtlpConfig metersTo;
    private OtlpConfig spansTo;
    private Push metersPush;
    private volatile Push spansPush;

    /** @param meters of this moment */
    public Collectors(String node, OutgoingHttp http, Supplier<MeterRegistry> meters) {
        this.node = node;
        this.http = http;
        this.meters = meters;
    }

    /** Tells these from here on, and no others; null for nobody. */
    public synchronized void apply(OtlpConfig nextMetersTo, OtlpConfig nextSpansTo) {
        if (!Objects.equals(metersTo, nextMetersTo)) {
            metersTo = nextMetersTo;
            metersPush = next(
                    metersPush,
                    metersTo,
                    to -> new Push("meters", to, metersCalls, new MeterExport(node, to, http, meters)));
        }
        if (!Objects.equals(spansTo, nextSpansTo)) {
            spansTo = nextSpansTo;
            spansPush = next(
                    spansPush, spansTo, to -> new Push("spans", to, spansCalls, new SpanExport(node, to, http, spans)));
        }
    }

    private static Push next(Push before, OtlpConfig to, Function<OtlpConfig, Push> begin) {
        if (before != null) {
            before.end();
        }
        return to == null ? null : begin.apply(to);
    }

    /** The interval may be long, and the queue is not. Threading: any thread. */
    private void tellSpans() {
        Push push = spansPush;
        if (push != null) {
            push.wake();
        }
    }

    /** Where requests go that are to be told. */
    public SpanQueue spans() {
        return spans;
    }

    public CallCounters metersCalls() {
        return metersCalls;
    }

    public CallCounters spansCalls() {
        return spansCalls;
    }

    /** Tells what there is once more, and ends. */
    @Override
    public void close() {
        apply(null, null);
    }
}

package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.stats.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceId;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.IdGenerator;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Spans as OpenTelemetry's SDK has them, with the attributes that it wants for HTTP.
 *
 * <p>Threading: one thread. Why the SDK is told which ids to make up: endpoints know them already.
 */
final class SpanMaker {

    /** Of all others a client could make up as many as it likes. */
    private static final Set<String> METHODS =
            Set.of("GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH");

    private final Tracer tracer;
    private Span.Ids ids;

    SpanMaker(Resource origin) {
        tracer = SdkTracerProvider.builder()
                .setResource(origin)
                .setSampler(Sampler.alwaysOn())
                .setIdGenerator(new KnownIds())
                // Without any processor, the SDK records no spans.
                .addSpanProcessor(SpanProcessor.composite())
                .build()
                .get("millrace");
    }

    private final class KnownIds implements IdGenerator {
        @Override
        public String generateSpanId() {
            return SpanId.fromLong(ids.span());
        }

        @Override
        public String generateTraceId() {
            return TraceId.fromLongs(ids.traceHigh(), ids.traceLow());
        }
    }

    SpanData make(Span span) {
        ids = span.ids();
        Span.Request request = span.request();
        boolean known = METHODS.contains(request.method());
        SpanBuilder builder = tracer.spanBuilder(known ? request.method() : "HTTP")
                .setParent(caller())
                .setSpanKind(SpanKind.SERVER)
                .setStartTimestamp(span.endEpochNanos() - span.tookNanos(), TimeUnit.NANOSECONDS)
                .setAttribute("http.request.method", known ? request.method() : "_OTHER")
                .setAttribute("url.path", request.path())
                .setAttribute("server.address", request.host())
                .setAttribute("millrace.listener", request.listener())
                .setAttribute("millrace.pool", span.poolOrNull())
                .setAttribute("millrace.endpoint", span.endpointOrNull())
                .setAttribute("error.type", span.failureOrNull());
        if (span.status() != 0) {
            builder.setAttribute("http.response.status_code", span.status());
        }
        io.opentelemetry.api.trace.Span begun = builder.startSpan();
        if (span.status() >= 500 || span.failureOrNull() != null) {
            begun.setStatus(StatusCode.ERROR);
        }
        begun.end(span.endEpochNanos(), TimeUnit.NANOSECONDS);
        return ((ReadableSpan) begun).toSpanData();
    }

    private Context caller() {
        if (ids.caller() == 0) {
            return Context.root();
        }
        SpanContext caller = SpanContext.createFromRemoteParent(
                TraceId.fromLongs(ids.traceHigh(), ids.traceLow()),
                SpanId.fromLong(ids.caller()),
                TraceFlags.getSampled(),
                TraceState.getDefault());
        return Context.root().with(io.opentelemetry.api.trace.Span.wrap(caller));
    }
}

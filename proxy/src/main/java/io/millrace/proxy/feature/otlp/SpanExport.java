package io.millrace.proxy.feature.otlp;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.stats.trace.Span;
import io.millrace.proxy.stats.trace.SpanQueue;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Requests as spans, for a collector. */
final class SpanExport implements Export {

    private final OtlpHttpSpanExporter exporter;
    private final SpanMaker maker;
    private final SpanQueue spans;

    SpanExport(String node, OtlpConfig to, OutgoingHttp http, SpanQueue spans) {
        Map<String, String> headers = ExportHeaders.of(to, "TRACES", System.getenv());
        this.exporter = OtlpHttpSpanExporter.builder()
                .setEndpoint(to.url().toString())
                .setComponentLoader(new ExportSender(http, to.url(), "spans"))
                .setHeaders(() -> headers)
                .build();
        this.maker = new SpanMaker(Origin.of(node));
        this.spans = spans;
    }

    @Override
    public boolean tell(Predicate<CompletableResultCode> succeeds) {
        List<Span> next = spans.take();
        while (!next.isEmpty()) {
            if (!succeeds.test(exporter.export(next.stream().map(maker::make).toList()))) {
                spans.dropped().add(next.size());
                return false;
            }
            next = next.size() < SpanQueue.BATCH ? List.of() : spans.take();
        }
        return true;
    }

    @Override
    public void close() {
        exporter.shutdown();
    }
}

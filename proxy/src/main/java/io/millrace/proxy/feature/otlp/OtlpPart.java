package io.millrace.proxy.feature.otlp;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.LibraryVersions;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.TraceSource;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.http.Tracing;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Has a node's {@link Collectors} follow its configuration. */
@NullMarked
final class OtlpPart implements FeaturePart, TraceSource, UpgradePart {

    private final Collectors collectors;
    private final Inheritance inheritance;
    private final boolean embedded = ThreadScope.current().embedded();
    private volatile @Nullable OtlpConfig spansTo;

    OtlpPart(Collectors collectors, Inheritance inheritance) {
        this.inheritance = inheritance;
        this.collectors = collectors;
    }

    @Override
    public Prepared<Void> prepare(Config next) throws ConfigChangeException {
        OtlpFeature.Telemetry telemetry = next.find(OtlpFeature.Telemetry.class);
        TracingConfig tracing = telemetry.tracing();
        boolean exports = telemetry.metrics() != null || (tracing != null && tracing.spans() != null);
        if (exports && embedded) {
            LibraryVersions.read()
                    .require(
                            LibraryVersions.Family.OPENTELEMETRY,
                            "io.opentelemetry.sdk.common.export.HttpSenderConfig");
        }
        // Two processes that export the metrics of one node would overwrite each other's series.
        return Prepared.onCommit(() -> inheritance.onceReleased(() -> {
            spansTo = tracing == null ? null : tracing.spans();
            collectors.apply(telemetry.metrics(), spansTo);
        }));
    }

    /** Exports the metrics a last time. The requests that drain still have spans. */
    @Override
    public void release(TransferSink successor) {
        collectors.apply(null, spansTo);
    }

    @Override
    public @Nullable Tracing tracing(Config config, String listener) {
        TracingConfig tracing = config.find(OtlpFeature.Telemetry.class).tracing();
        return tracing == null
                ? null
                : new Tracing(listener, tracing.sampledPart(), tracing.spans() == null ? null : collectors.spans());
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(this, this::addMetrics);
    }

    private void addMetrics(Registration metrics) {
        addCalls(metrics, "meters", collectors.metersCalls());
        addCalls(metrics, "spans", collectors.spansCalls());
        metrics.counter(
                "millrace.spans.dropped",
                "Sampled spans that were not exported",
                Tags.empty(),
                collectors.spans().dropped());
    }

    private static void addCalls(Registration metrics, String of, CallCounters calls) {
        String meaning = "Export requests to OTLP collectors";
        Tags tags = Tags.of("of", of);
        metrics.counter("millrace.otlp.calls", meaning, tags.and("result", "ok"), calls.taken());
        metrics.counter("millrace.otlp.calls", meaning, tags.and("result", "failed"), calls.failed());
    }

    /** The last export includes the connections that the stop has cut. */
    @Override
    public void onStopped() {
        collectors.close();
    }
}

package io.millrace.proxy.feature.otlp;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Tracing, and the export of metrics and spans to an OpenTelemetry collector. */
@NullMarked
public final class OtlpFeature implements Feature {

    /** Both parts are null unless they are configured. */
    record Telemetry(@Nullable OtlpConfig metrics, @Nullable TracingConfig tracing) {}

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(TelemetrySpec.METRICS, TelemetrySpec.TRACING) : List.of();
    }

    @Override
    public Record build(Values root, Reading reading) {
        return new Telemetry(
                TelemetrySpec.metersOrNull(root.of(TelemetrySpec.METRICS)),
                TelemetrySpec.tracingOrNull(root.of(TelemetrySpec.TRACING)));
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new OtlpPart(
                new Collectors(node.active().config().node().name(), node.http(), node::metrics), node.inheritance());
    }
}

package io.millrace.proxy.feature.otlp;

import io.micrometer.core.instrument.Meter;
import io.opentelemetry.sdk.common.InstrumentationScopeInfo;
import io.opentelemetry.sdk.metrics.data.Data;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.metrics.data.MetricDataType;
import io.opentelemetry.sdk.resources.Resource;

/** All meters of one name. */
record Metric(Resource origin, Meter.Id meter, MetricDataType type, Data<?> data) implements MetricData {

    private static final InstrumentationScopeInfo SCOPE = InstrumentationScopeInfo.create("millrace");

    @Override
    public Resource getResource() {
        return origin;
    }

    @Override
    public InstrumentationScopeInfo getInstrumentationScopeInfo() {
        return SCOPE;
    }

    @Override
    public String getName() {
        return meter.getName();
    }

    @Override
    public String getDescription() {
        return meter.getDescription() == null ? "" : meter.getDescription();
    }

    /** It is a part of the name. */
    @Override
    public String getUnit() {
        return "";
    }

    @Override
    public MetricDataType getType() {
        return type;
    }

    @Override
    public Data<?> getData() {
        return data;
    }
}

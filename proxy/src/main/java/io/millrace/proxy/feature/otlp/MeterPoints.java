package io.millrace.proxy.feature.otlp;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.proxy.stats.metrics.Timed;
import io.millrace.proxy.stats.tally.Bounds;
import io.millrace.proxy.stats.tally.Histogram;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.sdk.metrics.data.AggregationTemporality;
import io.opentelemetry.sdk.metrics.data.Data;
import io.opentelemetry.sdk.metrics.data.DoublePointData;
import io.opentelemetry.sdk.metrics.data.GaugeData;
import io.opentelemetry.sdk.metrics.data.HistogramData;
import io.opentelemetry.sdk.metrics.data.HistogramPointData;
import io.opentelemetry.sdk.metrics.data.MetricData;
import io.opentelemetry.sdk.metrics.data.MetricDataType;
import io.opentelemetry.sdk.metrics.data.SumData;
import io.opentelemetry.sdk.resources.Resource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The meters of a registry as OpenTelemetry's SDK has them, with the names of Micrometer.
 *
 * <p>Time: in nanoseconds since 1970.
 */
final class MeterPoints {

    private static final List<Double> BOUNDS =
            IntStream.range(0, Bounds.count() - 1).mapToObj(Bounds::seconds).toList();

    private final Resource origin;
    private final long sinceNanos;

    /** @param sinceNanos before which nothing was counted */
    MeterPoints(Resource origin, long sinceNanos) {
        this.origin = origin;
        this.sinceNanos = sinceNanos;
    }

    Collection<MetricData> of(MeterRegistry registry, long nowNanos) {
        Map<String, List<Meter>> byName = registry.getMeters().stream()
                .collect(Collectors.groupingBy(meter -> meter.getId().getName()));
        List<MetricData> metrics = new ArrayList<>(byName.size());
        byName.values().forEach(meters -> metrics.add(metric(meters, nowNanos)));
        return metrics;
    }

    private MetricData metric(List<Meter> meters, long nowNanos) {
        Meter.Id first = meters.get(0).getId();
        return switch (first.getType()) {
            case COUNTER -> {
                Data<?> sums = SumData.createDoubleSumData(
                        true, AggregationTemporality.CUMULATIVE, values(meters, sinceNanos, nowNanos));
                yield new Metric(origin, first, MetricDataType.DOUBLE_SUM, sums);
            }
            case TIMER -> {
                Data<?> histograms =
                        HistogramData.create(AggregationTemporality.CUMULATIVE, histograms(meters, nowNanos));
                yield new Metric(origin, first, MetricDataType.HISTOGRAM, histograms);
            }
            default -> {
                Data<?> gauges = GaugeData.createDoubleGaugeData(values(meters, 0, nowNanos));
                yield new Metric(origin, first, MetricDataType.DOUBLE_GAUGE, gauges);
            }
        };
    }

    private static List<DoublePointData> values(List<Meter> meters, long sinceNanos, long nowNanos) {
        List<DoublePointData> points = new ArrayList<>(meters.size());
        for (Meter meter : meters) {
            double value = meter.measure().iterator().next().getValue();
            if (!Double.isNaN(value)) {
                points.add(DoublePointData.create(sinceNanos, nowNanos, labels(meter), value, List.of()));
            }
        }
        return points;
    }

    private List<HistogramPointData> histograms(List<Meter> meters, long nowNanos) {
        List<HistogramPointData> points = new ArrayList<>(meters.size());
        for (Meter meter : meters) {
            Histogram histogram = ((Timed) meter.measure()).histogramOrNull();
            if (histogram != null) {
                List<Long> counts = Arrays.stream(histogram.counts()).boxed().toList();
                points.add(HistogramPointData.create(
                        sinceNanos,
                        nowNanos,
                        labels(meter),
                        histogram.sumNanos() / 1e9,
                        false,
                        0,
                        false,
                        0,
                        BOUNDS,
                        counts));
            }
        }
        return points;
    }

    private static Attributes labels(Meter meter) {
        AttributesBuilder labels = Attributes.builder();
        meter.getId().getTagsAsIterable().forEach(tag -> labels.put(tag.getKey(), tag.getValue()));
        return labels.build();
    }
}

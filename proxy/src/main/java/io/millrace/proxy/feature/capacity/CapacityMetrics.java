package io.millrace.proxy.feature.capacity;

import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.feature.capacity.CapacityCheck.SingleLoss;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The metrics of the capacity check. Threading: any thread. Limits: the first {@value #MAX_ROWS} losses and pools. */
@NullMarked
final class CapacityMetrics {
    private static final int MAX_ROWS = 1000;

    private final Family carried;
    private final Family utilization;
    private final Family growth;
    private final Family peak;

    /** Gauges that stay registered while their values change, so that a scrape never misses one. */
    private static final class Family {
        private final MultiGauge gauges;
        private Map<Tags, Double> next = new HashMap<>();
        private volatile Map<Tags, Double> shown = Map.of();

        Family(MultiGauge gauges) {
            this.gauges = gauges;
        }

        void put(Tags tags, @Nullable Double value) {
            next.put(tags, Objects.requireNonNullElse(value, Double.NaN));
        }

        void publish() {
            boolean sameRows = next.keySet().equals(shown.keySet());
            shown = next;
            next = new HashMap<>();
            if (!sameRows) {
                gauges.register(shown.keySet().stream()
                        .<MultiGauge.Row<?>>map(tags ->
                                MultiGauge.Row.of(tags, this, family -> family.shown.getOrDefault(tags, Double.NaN)))
                        .toList());
            }
        }
    }

    CapacityMetrics(Registration metrics) {
        carried = new Family(metrics.multiGauge(
                "millrace.capacity.carried",
                "1 if the rest would carry the peak demand after this loss, 0 if not, NaN if that is unknown"));
        utilization = new Family(metrics.multiGauge(
                "millrace.capacity.utilization.ratio",
                "Load divided by capacity on the fullest survivor of this loss"));
        growth = new Family(metrics.multiGauge(
                "millrace.capacity.growth.ratio", "Largest factor by which this loss would raise a survivor's load"));
        peak = new Family(metrics.multiGauge(
                "millrace.capacity.peak.demand",
                "Peak requests per second, connections or bits per second of the last 24 hours, on all nodes; for an"
                        + " address pool, after present failovers"));
    }

    /** Null removes the metrics. */
    synchronized void show(@Nullable CapacityCheck check) {
        if (check != null) {
            check.losses().stream().limit(MAX_ROWS).forEach(this::addLoss);
            check.pools().stream().limit(MAX_ROWS).forEach(pool -> addPeak(pool.name(), pool.demand()));
            for (Destination pool :
                    check.addressPools().stream().limit(MAX_ROWS).toList()) {
                addPeak("gtm:" + pool.name(), pool.loadNow());
            }
        }
        carried.publish();
        utilization.publish();
        growth.publish();
        peak.publish();
    }

    private void addLoss(SingleLoss loss) {
        Tags tags = Tags.of("loss", loss.name());
        carried.put(tags, loss.carried() == Carried.UNKNOWN ? Double.NaN : loss.carried() == Carried.YES ? 1.0 : 0.0);
        utilization.put(tags, loss.utilization());
        growth.put(tags, loss.growth());
    }

    private void addPeak(String pool, @Nullable Workload demand) {
        for (Workload.Measure measure : Workload.Measure.values()) {
            peak.put(
                    Tags.of("pool", pool, "measure", Registration.label(measure)),
                    demand == null ? null : demand.amount(measure));
        }
    }
}

package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.config.value.Workload.Measure;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A load against a capacity, in the measure in which the capacity is tightest. */
@NullMarked
record Utilization(Measure measure, double load, double capacity) {
    /** Shares are rounded to 0.01 %, which must not turn a full survivor into an overloaded one. */
    private static final double FULL = 1.0005;

    /** Null unless both have a measure in common. */
    static @Nullable Utilization of(@Nullable Workload load, @Nullable Workload capacity) {
        Utilization tightest = null;
        for (Measure measure : Measure.values()) {
            if (load != null
                    && capacity != null
                    && load.amount(measure) != null
                    && capacity.amountOrZero(measure) > 0) {
                Utilization each = new Utilization(measure, load.amountOrZero(measure), capacity.amountOrZero(measure));
                tightest = tightest == null || each.ratio() > tightest.ratio() ? each : tightest;
            }
        }
        return tightest;
    }

    static @Nullable Double ratio(Workload load, Workload capacity) {
        Utilization utilization = of(load, capacity);
        return utilization == null ? null : (Double) utilization.ratio();
    }

    double ratio() {
        return load / capacity;
    }

    /** Null unless the destination would be above its capacity. */
    static @Nullable Shortfall overload(String subject, Destination destination) {
        Utilization after = of(destination.loadAfter(), destination.capacity());
        if (after == null || after.ratio() <= FULL) {
            return null;
        }
        double now = Objects.requireNonNullElse(destination.loadNow(), Workload.UNKNOWN)
                .amountOrZero(after.measure);
        String message = "%s would be overloaded: %s against a %s of %s (%s)%s"
                .formatted(
                        subject,
                        after.measure.format(after.load),
                        destination.capacityLearned() != null ? "learned capacity" : "capacity",
                        after.measure.format(after.capacity),
                        Percent.compact(after.ratio()),
                        after.load > now * FULL ? ", up from " + after.measure.format(now) : "");
        if (destination.capacityLearned() != null) {
            message += "; that capacity is from an overload in the last 24 h; if it is wrong,"
                    + " declare a capacity or run `millrace ctl capacity --reset`";
        }
        return new Shortfall(Shortfall.Kind.OVERLOADED, subject, message, after.ratio());
    }

    static @Nullable Double growth(double now, double after) {
        return now > 0 ? (Double) (after / now) : null;
    }

    static @Nullable Workload orNull(Workload workload) {
        return workload.known() ? workload : null;
    }
}

package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A zone's capacity from the learned capacities of its endpoints. Those without a figure count like the others, by
 * weight. Most of the weight must have one, because an endpoint that saturates alone is probably faulty.
 */
@NullMarked
final class ZoneEstimate {
    private boolean anyLearned;
    private double knownPerSecond;
    private double knownWeight;
    private double unknownWeight;
    private double workingPerSecond;
    private double workingUnknownWeight;

    /** Adds an endpoint, with its capacities in requests per second. */
    void add(@Nullable Double declared, @Nullable Double learned, int weight, boolean works) {
        Double perSecond = declared != null ? declared : learned;
        if (perSecond == null) {
            unknownWeight += weight;
            workingUnknownWeight += works ? weight : 0;
        } else {
            anyLearned |= declared == null;
            knownPerSecond += perSecond;
            knownWeight += weight;
            workingPerSecond += works ? perSecond : 0;
        }
    }

    /** That of the endpoints that work. */
    Workload capacity() {
        if (!anyLearned || knownWeight <= unknownWeight) {
            return Workload.UNKNOWN;
        }
        double perSecond = workingPerSecond + workingUnknownWeight * knownPerSecond / knownWeight;
        return perSecond > 0 ? new Workload(perSecond, null, null) : Workload.UNKNOWN;
    }
}

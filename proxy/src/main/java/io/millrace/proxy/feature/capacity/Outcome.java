package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.feature.capacity.Prediction.Carried;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PolicyShift;
import io.millrace.proxy.feature.capacity.Prediction.PoolShift;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Collects the parts of one {@link Prediction}. */
@NullMarked
final class Outcome {
    final List<PoolShift> pools = new ArrayList<>();
    final List<PolicyShift> policies = new ArrayList<>();
    final List<Destination> addressPools = new ArrayList<>();
    final List<Destination> links = new ArrayList<>();
    private final List<Shortfall> findings = new ArrayList<>();
    private Carried carried = Carried.YES;

    void add(Shortfall finding) {
        findings.add(finding);
        carried = Carried.NO;
    }

    void unserved(String subject, String predicate) {
        add(new Shortfall(Shortfall.Kind.UNSERVED, subject, subject + " " + predicate, null));
    }

    /** A survivor would get more load, and its capacity or the demand is not known. */
    void undecided() {
        carried = carried.and(Carried.UNKNOWN);
    }

    Prediction prediction(Collection<? extends DrillTarget> losses) {
        return new Prediction(
                losses.stream().map(Object::toString).toList(),
                carried,
                List.copyOf(findings),
                List.copyOf(pools),
                List.copyOf(policies),
                List.copyOf(addressPools),
                List.copyOf(links));
    }
}

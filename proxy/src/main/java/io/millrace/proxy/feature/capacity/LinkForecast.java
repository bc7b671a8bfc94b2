package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import io.millrace.proxy.feature.links.LinkHeadroom;
import io.millrace.proxy.feature.links.LinkLoss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Predicts the load on the links that remain after some losses. Pure. */
@NullMarked
final class LinkForecast {

    private final LinkHeadroom headroom;
    private final Set<String> lost = new LinkedHashSet<>();
    private final List<LinkLoss> results;

    LinkForecast(LinkHeadroom headroom, Collection<? extends DrillTarget> losses) {
        this.headroom = headroom;
        for (DrillTarget loss : losses) {
            if (loss instanceof DrillTarget.Link link) {
                lost.add(link.name());
            }
        }
        results = lost.isEmpty() ? List.of() : headroom.without(lost);
    }

    /** The zones that would have no link left. Their pools fail over as if the zones were lost. */
    List<DrillTarget> cutOffZones() {
        List<DrillTarget> zones = new ArrayList<>();
        for (LinkLoss result : results) {
            for (String zone : result.remaining().isEmpty() ? result.zones() : List.<String>of()) {
                int slash = zone.indexOf('/');
                zones.add(new DrillTarget.Zone(zone.substring(0, slash), zone.substring(slash + 1)));
            }
        }
        return zones;
    }

    /** Lists the links that take over. */
    void predict(Outcome outcome) {
        addAll(results.stream().filter(result -> !result.remaining().isEmpty()).toList(), outcome);
    }

    /** Lists the links that are in use now. */
    void present(Outcome outcome) {
        addAll(headroom.present(), outcome);
    }

    /** An idle zone leaves the verdict to the busy ones. */
    private static void addAll(List<LinkLoss> all, Outcome outcome) {
        all.forEach(result -> add(result, outcome));
        if (!all.isEmpty() && all.stream().allMatch(result -> result.peakBitsPerSecond() == 0)) {
            outcome.undecided();
        }
    }

    private static void add(LinkLoss result, Outcome outcome) {
        double now = (double) result.formerPeakBitsPerSecond();
        double after = (double) result.peakBitsPerSecond();
        Workload capacity = bandwidth((double) result.bitsPerSecond());
        Destination links = new Destination(
                "link " + String.join(" + ", result.remaining()),
                false,
                after > 0 ? now / after : 1,
                1,
                Utilization.growth(now, after),
                bandwidth(now),
                bandwidth(after),
                capacity,
                null,
                capacity == null ? null : (Double) result.load(),
                null);
        outcome.links.add(links);
        Shortfall overload = Utilization.overload(links.name(), links);
        if (overload != null) {
            outcome.add(overload);
        } else if (capacity == null && after > 0) {
            outcome.undecided();
        }
    }

    private static @Nullable Workload bandwidth(double bitsPerSecond) {
        return bitsPerSecond > 0 ? new Workload(null, null, bitsPerSecond) : null;
    }
}

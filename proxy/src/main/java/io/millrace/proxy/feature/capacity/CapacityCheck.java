package io.millrace.proxy.feature.capacity;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PoolShift;
import io.millrace.proxy.feature.capacity.Prediction.Shortfall;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The N-1 check: whether the rest would carry the peak demand if any one zone, address pool or link were lost. */
@NullMarked
public record CapacityCheck(
        @JsonPropertyDescription("The worst answer of all losses; no if something is overloaded without any loss")
        Carried carried,

        @JsonPropertyDescription("Whether the configuration declares any capacity")
        boolean declared,

        @JsonPropertyDescription("The number of nodes whose demand is added up")
        int nodes,

        @JsonPropertyDescription("What the peak demand overloads even without a further loss")
        List<String> overloads,

        @JsonPropertyDescription("Worst first") List<SingleLoss> losses,

        @JsonPropertyDescription("The pools as they are, at peak demand")
        List<PoolShift> pools,

        @JsonPropertyDescription("The address pools as they are, at peak demand")
        List<Destination> addressPools,

        @JsonPropertyDescription("The links in use, at the peak of this node")
        List<Destination> links) {
    private static final int MAX_LISTED = 20;

    /** The answer for one loss. */
    public record SingleLoss(
            String name,
            Carried carried,

            @JsonPropertyDescription("Load divided by capacity on the fullest survivor") @Nullable
            Double utilization,

            @JsonPropertyDescription("The largest factor by which a survivor's load would grow") @Nullable
            Double growth,

            @JsonPropertyDescription("Why the answer is no; at most 20")
            List<String> findings,

            @JsonPropertyDescription("The zones (as POOL/ZONE) and address pools that would serve; the 20 fullest")
            List<Destination> survivors) {}

    public static CapacityCheck of(WhatIf whatIf, boolean declared, int nodes) {
        Prediction present = whatIf.present();
        List<String> overloads = present.findings().stream()
                .filter(finding -> finding.kind() == Shortfall.Kind.OVERLOADED)
                .map(Shortfall::message)
                .toList();
        List<SingleLoss> losses = whatIf.singleLosses().stream()
                .map(loss -> summarize(loss, whatIf.withoutOne(loss)))
                .sorted(Comparator.comparing(SingleLoss::carried).reversed())
                .toList();
        Carried worst = losses.isEmpty() ? Carried.UNKNOWN : losses.get(0).carried();
        return new CapacityCheck(
                overloads.isEmpty() ? worst : Carried.NO,
                declared,
                nodes,
                overloads,
                losses,
                present.pools(),
                present.addressPools(),
                present.links());
    }

    private static SingleLoss summarize(DrillTarget loss, Prediction prediction) {
        List<Destination> survivors = new ArrayList<>(prediction.addressPools());
        survivors.addAll(prediction.links());
        for (PoolShift pool : prediction.pools()) {
            pool.zones().forEach(zone -> survivors.add(flatten(pool.name(), zone)));
        }
        survivors.removeIf(survivor -> survivor.lost() || survivor.shareAfter() == 0);
        survivors.sort(
                Comparator.comparingDouble(survivor -> -Objects.requireNonNullElse(survivor.utilization(), 0.0)));
        return new SingleLoss(
                loss.toString(),
                prediction.carried(),
                largest(survivors, Destination::utilization),
                largest(survivors, Destination::growth),
                prediction.findings().stream()
                        .limit(MAX_LISTED)
                        .map(Shortfall::message)
                        .toList(),
                survivors.stream().limit(MAX_LISTED).toList());
    }

    /** A zone without its endpoints. It is as full as its fullest endpoint, if that is fuller. */
    private static Destination flatten(String pool, Destination zone) {
        List<Destination> parts = new ArrayList<>(Objects.requireNonNullElse(zone.endpoints(), List.of()));
        parts.add(zone);
        return new Destination(
                pool + "/" + zone.name(),
                zone.lost(),
                zone.shareNow(),
                zone.shareAfter(),
                zone.growth(),
                zone.loadNow(),
                zone.loadAfter(),
                zone.capacity(),
                zone.capacityLearned(),
                largest(parts, Destination::utilization),
                null);
    }

    private static @Nullable Double largest(List<Destination> all, Function<Destination, @Nullable Double> value) {
        Double largest = null;
        for (Destination each : all) {
            Double next = value.apply(each);
            if (next != null && (largest == null || next > largest)) {
                largest = next;
            }
        }
        return largest;
    }

    /** A sentence for each overload, and for the first finding of each loss that would not be carried. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>();
        overloads.forEach(overload -> problems.add("at peak demand, " + overload));
        losses.stream()
                .filter(loss -> !loss.findings().isEmpty())
                .forEach(loss -> problems.add(
                        "without " + loss.name() + ", " + loss.findings().get(0)));
        return problems;
    }
}

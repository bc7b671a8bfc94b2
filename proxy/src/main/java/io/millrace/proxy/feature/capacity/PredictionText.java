package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.control.report.Columns;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.feature.capacity.Prediction.AnswerShare;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PolicyShift;
import io.millrace.proxy.feature.capacity.Prediction.PoolShift;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a {@link Prediction} as plain text with aligned tables. */
@NullMarked
public final class PredictionText {
    private static final int MAX_ENDPOINTS_PER_ZONE = 10;

    private PredictionText() {}

    public static List<String> lines(Prediction prediction) {
        List<String> lines = new ArrayList<>();
        prediction.pools().forEach(pool -> addPool(pool, lines));
        prediction.policies().forEach(policy -> addPolicy(policy, lines));
        if (!prediction.addressPools().isEmpty()) {
            lines.add("load of the address pools");
            List<List<String>> rows = new ArrayList<>(List.of(titles("ADDRESS POOL")));
            prediction.addressPools().forEach(pool -> rows.add(row("", pool)));
            addTable(rows, lines);
        }
        if (!prediction.links().isEmpty()) {
            lines.add("load of the remaining links");
            List<List<String>> rows = new ArrayList<>(List.of(titles("LINKS")));
            prediction.links().forEach(links -> rows.add(row("", links)));
            addTable(rows, lines);
        }
        lines.add(
                switch (prediction.carried()) {
                    case YES -> "The rest would carry the load.";
                    case UNKNOWN ->
                        "No service would be left with nothing. Without capacity or demand, the load cannot be"
                                + " judged: see the growth factors.";
                    case NO -> "The rest would NOT carry the load:";
                });
        prediction.findings().forEach(finding -> lines.add("  " + finding.message()));
        return lines;
    }

    private static void addPool(PoolShift pool, List<String> lines) {
        lines.add("pool " + pool.name() + (pool.affected() ? "" : " (not affected)")
                + (pool.demand() == null ? ": no traffic so far" : ": peak demand " + pool.demand()));
        List<List<String>> rows = new ArrayList<>(List.of(titles("ZONE")));
        for (Destination zone : pool.zones()) {
            rows.add(row("", zone));
            List<Destination> endpoints = Objects.requireNonNullElse(zone.endpoints(), List.of());
            if (pool.affected() && !zone.lost()) {
                endpoints.stream().limit(MAX_ENDPOINTS_PER_ZONE).forEach(endpoint -> rows.add(row("  ", endpoint)));
                if (endpoints.size() > MAX_ENDPOINTS_PER_ZONE) {
                    rows.add(List.of("  and " + (endpoints.size() - MAX_ENDPOINTS_PER_ZONE) + " more"));
                }
            }
        }
        addTable(rows, lines);
    }

    private static void addPolicy(PolicyShift policy, List<String> lines) {
        String state = policy.stateNow().equals(policy.stateAfter())
                ? policy.stateNow()
                : policy.stateNow() + " -> " + policy.stateAfter();
        lines.add("service %s, policy %s%s: %s, TTL %ds"
                .formatted(
                        policy.service(),
                        policy.policy(),
                        policy.affected() ? "" : " (not affected)",
                        state,
                        policy.ttlSeconds()));
        List<List<String>> rows = new ArrayList<>(List.of(List.of("ADDRESS POOL", "NOW", "AFTER")));
        for (AnswerShare pool : policy.addressPools()) {
            rows.add(List.of(
                    pool.name() + (pool.lost() ? " (lost)" : ""),
                    Percent.compact(pool.shareNow()),
                    Percent.compact(pool.shareAfter())));
        }
        addTable(rows, lines);
    }

    private static List<String> titles(String first) {
        return List.of(first, "NOW", "AFTER", "GROWTH", "LOAD AFTER", "CAPACITY", "USED");
    }

    private static List<String> row(String indent, Destination destination) {
        List<String> cells = new ArrayList<>(List.of(
                indent + destination.name() + (destination.lost() ? " (lost)" : ""),
                Percent.compact(destination.shareNow()),
                Percent.compact(destination.shareAfter()),
                growth(destination)));
        cells.addAll(loadCells(destination));
        return cells;
    }

    /** The load after the loss, the capacity and their ratio, in the tightest measure. */
    static List<String> loadCells(Destination destination) {
        Utilization used = Utilization.of(destination.loadAfter(), destination.capacity());
        Double ratio = destination.utilization();
        String capacity = used == null
                ? firstMeasure(destination.capacity())
                : used.measure().format(used.capacity());
        return List.of(
                used == null
                        ? firstMeasure(destination.loadAfter())
                        : used.measure().format(used.load()),
                destination.capacityLearned() != null ? capacity + " (learned)" : capacity,
                ratio == null ? "-" : Percent.compact(ratio));
    }

    static String firstMeasure(@Nullable Workload workload) {
        return workload == null
                ? "-"
                : Stream.of(Workload.Measure.values())
                        .filter(measure -> workload.amount(measure) != null)
                        .map(measure -> measure.format(workload.amountOrZero(measure)))
                        .findFirst()
                        .orElse("-");
    }

    /** For example "x1.50", or "idle now" for a standby. */
    static String growth(Destination destination) {
        if (destination.lost() || destination.shareAfter() == 0) {
            return "-";
        }
        return destination.growth() == null ? "idle now" : String.format(Locale.ROOT, "x%.2f", destination.growth());
    }

    /** The first row holds the titles. An empty line follows the table. */
    static void addTable(List<List<String>> rows, List<String> lines) {
        lines.addAll(Columns.align(rows, "  ", column -> false));
        lines.add("");
    }
}

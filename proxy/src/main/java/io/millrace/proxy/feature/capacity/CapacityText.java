package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.capacity.CapacityCheck.SingleLoss;
import io.millrace.proxy.feature.capacity.Prediction.Carried;
import io.millrace.proxy.feature.capacity.Prediction.Destination;
import io.millrace.proxy.feature.capacity.Prediction.PoolShift;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes a {@link CapacityCheck} as plain text, for {@code ctl capacity}. */
@NullMarked
public final class CapacityText {
    private CapacityText() {}

    public static List<String> lines(CapacityCheck check) {
        List<String> lines = new ArrayList<>();
        lines.add("At the peak demand of the last 24 hours"
                + (check.nodes() > 1 ? ", on " + check.nodes() + " nodes:" : ":"));
        List<List<String>> now = new ArrayList<>(List.of(List.of("NAME", "SHARE", "LOAD", "CAPACITY", "USED")));
        for (PoolShift pool : check.pools()) {
            pool.zones().forEach(zone -> now.add(present(pool.name() + "/" + zone.name(), zone)));
        }
        check.addressPools().forEach(pool -> now.add(present("address pool " + pool.name(), pool)));
        check.links().forEach(links -> now.add(present(links.name(), links)));
        PredictionText.addTable(now, lines);
        if (!check.losses().isEmpty()) {
            lines.add("If one is lost:");
            List<List<String>> rows = new ArrayList<>();
            rows.add(List.of("LOST", "CARRIED", "SURVIVOR", "GROWTH", "LOAD", "CAPACITY", "USED"));
            check.losses().forEach(loss -> addLoss(loss, rows));
            PredictionText.addTable(rows, lines);
        }
        lines.add(summary(check));
        check.problems().forEach(problem -> lines.add("  " + problem));
        return lines;
    }

    private static List<String> present(String name, Destination destination) {
        return join(List.of(name, Percent.compact(destination.shareNow())), destination);
    }

    private static void addLoss(SingleLoss loss, List<List<String>> rows) {
        String carried = Words.word(loss.carried());
        if (loss.survivors().isEmpty()) {
            rows.add(List.of(loss.name(), carried, "none"));
        }
        boolean first = true;
        for (Destination survivor : loss.survivors()) {
            rows.add(join(
                    List.of(
                            first ? loss.name() : "",
                            first ? carried : "",
                            survivor.name(),
                            PredictionText.growth(survivor)),
                    survivor));
            first = false;
        }
    }

    private static List<String> join(List<String> cells, Destination destination) {
        return Stream.concat(cells.stream(), PredictionText.loadCells(destination).stream())
                .toList();
    }

    private static String summary(CapacityCheck check) {
        if (check.carried() == Carried.YES) {
            return "N-1: yes. The rest would carry the load after any one loss.";
        }
        if (check.carried() == Carried.NO) {
            return "N-1: NO. The rest would not carry the load:";
        }
        if (check.losses().isEmpty()) {
            return "N-1: unknown. There are no zones or address pools to lose.";
        }
        return "N-1: unknown. " + (check.declared() ? "A capacity or the demand is missing" : "No capacity is declared")
                + "; see the growth factors.";
    }
}

package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.feature.drill.DrillRecords.Lease;
import io.millrace.proxy.net.loop.WallClock;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How a drill and its end are written into shared records, and which of several drills runs. */
@NullMarked
final class DrillLeases {

    private static final Logger LOG = LoggerFactory.getLogger(DrillLeases.class);

    private static final int MAX_DETAIL = 500;

    /** Who ends a drill when no operator does. */
    private static final String AUTOMATIC = "drill";

    private DrillLeases() {}

    /** Flags separated by commas, a space, and the plan. */
    static String text(Drill drill) {
        return (drill.hold() ? "hold" : "timed") + (drill.forced() ? ",forced " : " ") + DrillPlanText.of(drill.plan());
    }

    /** Empty for a lease that a later version wrote. */
    static Optional<Drill> parse(Lease lease) {
        return parse(
                lease.id(),
                lease.text(),
                lease.decision().node(),
                lease.decision().origin());
    }

    static Optional<Drill> parse(String id, String text, String node, Origin origin) {
        String[] parts = text.split(" ", 2);
        List<String> flags = Arrays.asList(parts[0].split(",", -1));
        try {
            return Optional.of(new Drill(
                    id,
                    DrillPlanReader.read("plan", parts[parts.length - 1], null),
                    flags.contains("hold"),
                    flags.contains("forced"),
                    node,
                    origin));
        } catch (DrillPlanReader.InvalidPlanException unknown) {
            LOG.warn("drill {} does not run on this node, which cannot read its plan", id);
            return Optional.empty();
        }
    }

    /** The author of the tombstone with which an operator ends a drill. */
    static Origin stopping(Origin operator) {
        return new Origin(
                operator.by(), operator.from(), reason(DrillEnd.Reason.STOPPED, "by " + operator), operator.at());
    }

    /** The author of the tombstone with which this node ends a drill. */
    static Origin ending(String node, DrillEnd.Reason reason, String detail) {
        return new Origin(
                AUTOMATIC, node, reason(reason, detail), WallClock.source().instant());
    }

    private static String reason(DrillEnd.Reason reason, String detail) {
        return reason + " " + detail.substring(0, Math.min(detail.length(), MAX_DETAIL));
    }

    static DrillEnd end(Decision tombstone) {
        Origin origin = tombstone.origin();
        String[] parts = origin.reason().split(" ", 2);
        DrillEnd.Reason reason = Arrays.stream(DrillEnd.Reason.values())
                .filter(known -> known.name().equals(parts[0]))
                .findFirst()
                .orElse(DrillEnd.Reason.STOPPED);
        return new DrillEnd(reason, parts[parts.length - 1], origin.by(), tombstone.node(), origin.at());
    }

    static DrillEnd endHere(String node, DrillEnd.Reason reason, String detail) {
        return new DrillEnd(reason, detail, AUTOMATIC, node, WallClock.source().instant());
    }

    /**
     * The one that runs: a hold before a timed drill, then the oldest. A drill that was over when another one started
     * does not count; only a slow clock still shows it.
     *
     * @param drills oldest first
     */
    static Optional<Drill> choose(List<Drill> drills) {
        return drills.stream()
                .filter(drill -> drills.stream().noneMatch(other -> isOverAt(drill, other.startedAt())))
                .min(Comparator.comparing(drill -> !drill.hold()));
    }

    private static boolean isOverAt(Drill drill, Instant instant) {
        Instant endsAt = drill.endsAt();
        return endsAt != null && !endsAt.isAfter(instant);
    }
}

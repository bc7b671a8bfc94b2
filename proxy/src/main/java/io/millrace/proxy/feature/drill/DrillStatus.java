package io.millrace.proxy.feature.drill;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.drill.report.DrillProgress;
import io.millrace.proxy.net.loop.WallClock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A drill that runs or has ended. */
@NullMarked
public record DrillStatus(
        String id,
        String name,
        List<String> targets,
        DrillPlan.Depth depth,

        @JsonPropertyDescription("Whether it lasts until it is stopped")
        boolean hold,

        @JsonPropertyDescription("Whether a refusal was overridden")
        boolean forced,

        String by,

        @JsonPropertyDescription("The node on which it was started")
        String node,

        String reason,
        Instant startedAt,

        @JsonPropertyDescription("Missing for a hold") @Nullable
        Instant endsAt,

        long elapsedSeconds,

        @JsonPropertyDescription("Missing for a hold, and after the end") @Nullable
        Long remainingSeconds,

        Phase phase,

        @JsonPropertyDescription("The latest reason for which a hold would have been aborted; missing if none")
        @Nullable
        String alarm,

        @JsonPropertyDescription("Missing while it runs") @Nullable
        DrillEnd end,

        @JsonPropertyDescription("The figures so far; missing in the first moments and after the end") @Nullable
        DrillProgress progress) {

    /** Whether the targets are still failed. */
    public enum Phase {
        RUNNING,
        ENDED
    }

    /** The running drill of a node, or else its last one; null if it has had none since it started. */
    public static @Nullable DrillStatus latest(NodeContext node) {
        Drills.State state = node.part(NodeDrillReports.class).drills().latest();
        return state == null ? null : of(state, node);
    }

    /** Null if no drill runs. */
    public static @Nullable DrillStatus running(NodeContext node) {
        DrillStatus latest = latest(node);
        return latest == null || latest.phase() == Phase.ENDED ? null : latest;
    }

    private static DrillStatus of(Drills.State state, NodeContext node) {
        Drill drill = state.drill();
        DrillEnd end = state.end();
        Instant now = end == null ? WallClock.source().instant() : end.at();
        Instant endsAt = drill.endsAt();
        return new DrillStatus(
                drill.id(),
                drill.plan().name(),
                drill.plan().fail().stream().map(Object::toString).toList(),
                drill.plan().depth(),
                drill.hold(),
                drill.forced(),
                drill.origin().by(),
                drill.node(),
                drill.origin().reason(),
                drill.startedAt(),
                endsAt,
                seconds(drill.startedAt(), now),
                endsAt == null || end != null ? null : (Long) seconds(now, endsAt),
                end == null ? Phase.RUNNING : Phase.ENDED,
                state.alarm(),
                end,
                end == null ? node.part(NodeDrillReports.class).reports().progress(drill.id()) : null);
    }

    /** What the drill fails, and who started it. */
    public String describe() {
        return "drill " + name + " (" + id + ") fails " + Words.list(targets)
                + (endsAt != null ? " until " + Words.instant(endsAt) : " until it is stopped")
                + ", depth " + Words.word(depth) + (forced ? ", forced by " : ", by ") + by + " on node " + node
                + (reason.isEmpty() ? "" : ": " + reason);
    }

    public static List<ProblemReport> listProblems(DrillStatus running) {
        Stream<Topic> targets = running.targets().stream().map(Topic.Kind.TARGET::of);
        ProblemReport title = ProblemReport.of(Severity.MANUAL, running.describe())
                .explaining(Stream.concat(Stream.of(Topic.DRILL), targets).toList());
        return running.alarm() == null
                ? List.of(title)
                : List.of(
                        title,
                        ProblemReport.of("hold", Severity.CRITICAL, "the hold continues, although " + running.alarm())
                                .survivable());
    }

    private static long seconds(Instant from, Instant to) {
        return Math.max(0, Math.round(Duration.between(from, to).toMillis() / 1000.0));
    }
}

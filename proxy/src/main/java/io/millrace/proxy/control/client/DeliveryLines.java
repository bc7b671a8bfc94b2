package io.millrace.proxy.control.client;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.report.ChangeReport;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.control.report.TargetReport;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about the nodes that a change has reached, and about a failure to store it. */
@NullMarked
public final class DeliveryLines {

    private DeliveryLines() {}

    /** The lines for a response; none if it was no change, or if it went well on a node without a cluster. */
    static List<Line> of(ChangeReport change) {
        List<Line> lines = new ArrayList<>();
        if (change.delivery() != null) {
            lines.addAll(of(change.delivery()));
        }
        lines.addAll(warnings(change.warnings()));
        return lines;
    }

    /** The lines for a delivery. */
    public static List<Line> of(DeliveryReport delivery) {
        List<Line> lines = new ArrayList<>();
        if (delivery.scope() == OverrideScope.CLUSTER) {
            lines.add(Line.plain("confirmed by " + Words.list(delivery.confirmed())));
        }
        if (Boolean.TRUE.equals(delivery.thisNodeOnly())) {
            lines.add(new Line(
                    Tone.WARN,
                    "only this node, " + Words.list(delivery.confirmed())
                            + ", has the change; use --scope cluster for all nodes"));
        }
        for (DeliveryReport.UnconfirmedNode node : delivery.unconfirmed()) {
            String why = switch (Objects.requireNonNullElse(node.reason(), DeliveryReport.Unconfirmed.TIMEOUT)) {
                case UNREACHABLE -> "unreachable; it gets the change when it returns";
                case TIMEOUT -> "no reply in time; it gets the change when it catches up";
                case TOO_OLD -> "its release is too old; it gets the change when it is upgraded";
            };
            lines.add(new Line(Tone.WARN, "not confirmed by " + node.node() + ": " + why));
        }
        if (delivery.storeProblem() != null) {
            lines.add(new Line(Tone.BAD, "not stored: " + delivery.storeProblem()));
        }
        if (delivery.notStored() != null) {
            delivery.notStored()
                    .forEach(peer ->
                            lines.add(new Line(Tone.BAD, "not stored by " + peer.node() + ": " + peer.problem())));
        }
        if (delivery.nodes() != null && delivery.nodes().size() > 1) {
            lines.add(inFlight(delivery.nodes()));
        }
        return lines;
    }

    private static Line inFlight(List<TargetReport> nodes) {
        long total = 0;
        boolean complete = true;
        List<String> each = new ArrayList<>();
        for (TargetReport node : nodes) {
            total += Objects.requireNonNullElse(node.inFlight(), 0L);
            complete &= node.inFlight() != null;
            each.add(node.node() + ": " + Objects.toString(node.inFlight(), "unknown"));
        }
        return new Line(
                complete ? Tone.PLAIN : Tone.WARN,
                "in flight in the cluster: " + (complete ? total : "unknown") + " (" + String.join(", ", each) + ")");
    }

    public static List<Line> warnings(List<String> warnings) {
        return warnings.stream()
                .map(warning -> new Line(Tone.WARN, "warning: " + warning))
                .toList();
    }
}

package io.millrace.proxy.feature.ha;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** {@code node:NAME} as a target of {@code ctl drain} and {@code ctl restore}. */
@NullMarked
final class NodeTarget implements Drainable {

    @Override
    public String word() {
        return "node";
    }

    /** None, so that a bare name never drains a whole node by accident. */
    @Override
    public List<String> names(AdminClient.Answer status) {
        return List.of();
    }

    @Override
    public String path(String name) {
        return AdminClient.path("nodes", name);
    }

    @Override
    public boolean canWait() {
        return true;
    }

    @Override
    public void show(Ctl ctl, AdminClient.Answer changed) throws CommandFailure {
        ctl.show(changed, NodeRoutes.ChangedNode.class, NodeTarget::lines);
    }

    private static List<Line> lines(NodeRoutes.ChangedNode changed) {
        NodeState node = changed.node();
        if (node == null) {
            return List.of();
        }
        TextTable table = new TextTable("NODE", "STATE", "READY", "HOLDS", "IN FLIGHT");
        table.add(
                Tone.PLAIN,
                node.name(),
                Words.word(node.state()),
                node.ready() ? "yes" : "no",
                Words.list(node.holds()),
                node.inFlight());
        List<Line> lines = new ArrayList<>(table.lines());
        if (node.pending() != null) {
            lines.add(new Line(Tone.WARN, "not finished: " + node.pending()));
        }
        return List.copyOf(lines);
    }
}

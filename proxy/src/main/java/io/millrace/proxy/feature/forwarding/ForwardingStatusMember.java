package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.feature.forwarding.ForwardingReport.ForwardedAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Forwarding in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class ForwardingStatusMember extends StatusMember<ForwardingReport> {
    private static final int MAX_LINES = 21;

    ForwardingStatusMember() {
        super("forwarding", "Missing unless a listener forwards in the kernel");
    }

    @Override
    public @Nullable ForwardingReport read(NodeContext node) {
        List<ForwardedAddress> services = node.part(ForwardingPart.class).states().stream()
                .map(ForwardedAddress::of)
                .sorted(Comparator.comparing(ForwardedAddress::listener).thenComparing(ForwardedAddress::table))
                .toList();
        List<ProblemReport> ofHost = node.part(ForwardingPart.class).hostProblems();
        return services.isEmpty() && ofHost.isEmpty() ? null : new ForwardingReport(services, ofHost);
    }

    @Override
    public List<ProblemReport> problems(ForwardingReport report) {
        List<ProblemReport> problems = new ArrayList<>(report.hostProblems());
        for (ForwardedAddress each : report.services()) {
            if (each.failure() != null) {
                problems.add(problem(each, "failure", Severity.CRITICAL, each.failure())
                        .survivable());
            }
            if (!each.active() && !each.retired()) {
                problems.add(problem(
                        each,
                        "rules",
                        Severity.WARNING,
                        "its rules are not installed, so clients are relayed or follow those of an earlier process"));
            }
            if (each.omittedRecently()) {
                problems.add(problem(
                        each,
                        "omitted",
                        Severity.WARNING,
                        "there is no room to record some flows or sessions, so they would not survive this node;"
                                + " raise the heap size (-Xmx) or affinity.table.size"));
            }
            if (each.restoredRecently()) {
                problems.add(problem(
                        each,
                        "restored",
                        Severity.WARNING,
                        "another program removed or changed table " + each.table()
                                + " in the last minute; make the firewall flush only its own tables"));
            }
        }
        return problems;
    }

    private static ProblemReport problem(ForwardedAddress service, String kind, Severity severity, String text) {
        return ProblemReport.of(
                "forwarding/" + service.table() + "/" + kind,
                severity,
                "listener " + service.listener() + ", forwarding " + service.address() + ": " + text);
    }

    @Override
    public List<Line> table(ForwardingReport report) {
        TextTable table =
                new TextTable("LISTENER", "FORWARDING", "ADDRESS", "STATE", "OPEN", "COPIES", "SESSIONS", "PEERS");
        for (ForwardedAddress each : report.services()) {
            table.add(
                    each.failure() == null && each.active() ? Tone.PLAIN : Tone.WARN,
                    each.listener(),
                    each.mode(),
                    each.protocol() + " " + each.address(),
                    each.retired() ? "draining" : each.active() ? "active" : "no rules",
                    each.connections(),
                    each.copies(),
                    each.sessions(),
                    each.peers().size());
        }
        return report.services().isEmpty()
                ? List.of()
                : Line.first(MAX_LINES, table.worstFirst().lines());
    }
}

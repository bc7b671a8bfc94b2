package io.millrace.proxy.feature.ha;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.NodeDrainReport;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.ha.Holders.Fault;
import io.millrace.proxy.feature.ha.Holders.VirtualAddressReport;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The holders of the virtual addresses and the drained nodes, in {@code /status} and {@code ctl status}. */
@NullMarked
final class HaStatus extends StatusMember<HaStatus.HaReport> {

    /** The virtual addresses, and the drained nodes. */
    record HaReport(
            List<VirtualAddressReport> addresses,

            @JsonPropertyDescription("Whether this node sees the addresses of its peers, which needs a cluster")
            boolean inCluster,

            @JsonPropertyDescription("Peers whose release does not report which addresses they hold")
            List<String> unknown,

            @JsonPropertyDescription("Peers that do not report to this node now")
            List<String> unreachable,

            List<NodeDrainReport> drains,

            @JsonPropertyDescription("Why this node is ready although it is drained; else missing") @Nullable
            String suspended) {}

    HaStatus() {
        super("ha", "Missing without virtual addresses, unless a node is drained");
    }

    @Override
    public @Nullable HaReport read(NodeContext node) {
        NodeHa ha = node.part(NodeHa.class);
        Holders.View view = ha.view();
        List<NodeDrainReport> drains = NodeDrainReport.all(node.decisions());
        if (view.addresses().isEmpty() && drains.isEmpty()) {
            return null;
        }
        List<String> unreachable = node.decisions().store().shared().confirmations(List.of()).entrySet().stream()
                .filter(peer -> peer.getValue() == Confirmation.UNREACHABLE)
                .map(Map.Entry::getKey)
                .toList();
        return new HaReport(
                view.addresses(), node.decisions().inCluster(), view.unknown(), unreachable, drains, ha.suspension());
    }

    @Override
    public List<ProblemReport> problems(HaReport report) {
        List<ProblemReport> problems = new ArrayList<>();
        for (VirtualAddressReport each : report.addresses()) {
            String id = "address " + each.address();
            if (each.fault() == Fault.VACANT) {
                // An unreachable peer may still hold it.
                problems.add(ProblemReport.of(
                        id,
                        report.unreachable().isEmpty() ? Severity.CRITICAL : Severity.WARNING,
                        "no reachable node holds the virtual address " + each.address()
                                + "; check that a node is ready and runs Keepalived"));
            } else if (each.fault() == Fault.DUPLICATE) {
                problems.add(ProblemReport.of(
                        id,
                        Severity.CRITICAL,
                        "several nodes hold the virtual address " + each.address() + ": " + Words.list(each.holders())
                                + "; check that VRRP (IP protocol 112) passes between them"));
            }
        }
        if (report.suspended() != null) {
            problems.add(ProblemReport.of(
                    "drain suspended", Severity.WARNING, "this node serves despite its drain: " + report.suspended()));
        }
        report.drains().forEach(drain -> problems.add(problem(drain)));
        return problems;
    }

    private static ProblemReport problem(NodeDrainReport drain) {
        String state = Boolean.TRUE.equals(drain.ready()) ? "draining, but still ready" : "drained";
        String text = "node " + drain.name() + ": " + state + (drain.forced() ? " by force" : "")
                + Words.whoAndWhy(drain.until(), drain.by(), drain.reason());
        return ProblemReport.of("drain of node " + drain.name(), Severity.MANUAL, text)
                .offering("restore-node", null, null, drain.name())
                .explaining(List.of(Topic.Kind.NODE_DRAINED.of(drain.name())));
    }

    @Override
    public List<Line> summary(HaReport report) {
        return report.addresses().stream()
                .map(each -> new Line(
                        each.fault() == null ? Tone.PLAIN : Tone.BAD,
                        "virtual address " + each.address() + ": " + holders(each, report)))
                .toList();
    }

    private static String holders(VirtualAddressReport address, HaReport report) {
        String unknown = report.unknown().isEmpty() ? "" : "; unknown for " + Words.list(report.unknown());
        if (!address.holders().isEmpty()) {
            return "held by " + Words.list(address.holders()) + unknown;
        }
        return report.inCluster() ? "no known holder" + unknown : "not held by this node";
    }
}

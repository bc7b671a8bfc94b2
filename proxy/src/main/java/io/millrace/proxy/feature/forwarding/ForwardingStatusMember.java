package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.feature.forwarding.ForwardingReport.ForwardedAddress;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Forwarding in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class ForwardingStatusMember extends StatusMember<ForwardingReport> {
    ForwardingStatusMember() {
        super("forwarding", "Missing unless a listener forwards in the kernel");
    }

    @Override
    public @Nullable ForwardingReport read(NodeContext node) {
        List<ForwardedAddress> services = node.part(ForwardingPart.class).states().stream()
                .map(ForwardedAddress::of)
                .sorted(Comparator.comparing(ForwardedAddress::listener).thenComparing(ForwardedAddress::table))
                .toList();
        return services.isEmpty() ? null : new ForwardingReport(services);
    }

    @Override
    public List<ProblemReport> problems(ForwardingReport report) {
        return List.of();
    }
}

package io.millrace.proxy.feature.bans;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The number of bans in {@code /status} and {@code ctl status}. */
@NullMarked
final class BanStatusMember extends StatusMember<BanStatusMember.BanStatus> {

    record BanStatus(
            int active,
            int limit,

            @JsonPropertyDescription("Peers whose release has no bans")
            List<String> notEnforcedBy) {}

    BanStatusMember() {
        super("bans", "Missing unless an address is banned");
    }

    @Override
    public @Nullable BanStatus read(NodeContext node) {
        int active = node.part(Bans.class).table().size();
        List<String> oldPeers = node.decisions().store().shared().peersWithoutBulk();
        return active == 0 ? null : new BanStatus(active, Bans.MAX_ACTIVE, oldPeers);
    }

    @Override
    public List<ProblemReport> problems(BanStatus status) {
        Stream<String> full = status.active() < status.limit()
                ? Stream.empty()
                : Stream.of("the limit of " + status.limit() + " bans is reached, so new bans are refused");
        Stream<String> oldPeers = status.notEnforcedBy().stream()
                .map(peer -> "node " + peer + " does not enforce bans: its release is too old");
        return Stream.concat(full, oldPeers)
                .map(text -> ProblemReport.of(Severity.WARNING, text))
                .toList();
    }

    @Override
    public List<Line> summary(BanStatus status) {
        return List.of(new Line(Tone.HAND, "bans: " + status.active() + " (ctl bans lists them)"));
    }
}

package io.millrace.proxy.feature.tap;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Running taps in {@code /status} and {@code ctl status}. */
@NullMarked
final class TapStatusMember extends StatusMember<TapStatusMember.TapReport> {

    record TapReport(List<RunningTap> running) {}

    record RunningTap(String by, String filter, long secondsLeft, long shown, long dropped) {}

    TapStatusMember() {
        super("taps", "Missing unless a tap is running");
    }

    @Override
    public @Nullable TapReport read(NodeContext node) {
        List<RunningTap> running = node.part(Taps.class).status();
        return running.isEmpty() ? null : new TapReport(running);
    }

    @Override
    public List<ProblemReport> problems(TapReport report) {
        return List.of();
    }

    @Override
    public List<Line> summary(TapReport report) {
        return report.running().stream()
                .map(tap -> new Line(
                        Tone.HAND,
                        "tap by " + tap.by() + ": " + tap.filter() + " (" + tap.shown() + " shown, " + tap.dropped()
                                + " dropped, " + tap.secondsLeft() + " s left)"))
                .toList();
    }
}

package io.millrace.proxy.feature.policy.buffering;

import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.traffic.spool.SpoolDisk;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Buffering in {@code /status}, in the list of problems and in {@code ctl status}. */
@NullMarked
final class BufferingStatusMember extends StatusMember<BufferingReport> {
    BufferingStatusMember() {
        super("buffering", "Missing unless a route has buffering");
    }

    @Override
    public @Nullable BufferingReport read(NodeContext node) {
        BufferingPart part = node.part(BufferingPart.class);
        SpoolDisk disk = part.disk;
        return part.configured()
                ? new BufferingReport(
                        disk.directory().toString(), disk.files(), disk.usedBytes(), disk.quotaBytes(), disk.problem())
                : null;
    }

    @Override
    public List<ProblemReport> problems(BufferingReport report) {
        if (report.failure() == null) {
            return List.of();
        }
        String text = "buffering: " + report.failure() + "; bodies are streamed, so slow clients can hold backends";
        return List.of(new ProblemReport("buffering", ProblemReport.Severity.WARNING, text, null, null));
    }

    @Override
    public List<Line> summary(BufferingReport report) {
        return List.of(Line.plain("buffering: " + report.files() + (report.files() == 1 ? " file" : " files") + " in "
                + report.directory() + ", " + Words.bytes(report.usedBytes()) + " of "
                + Words.bytes(report.quotaBytes())));
    }
}

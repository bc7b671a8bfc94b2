package io.millrace.proxy.cli;

import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ReportReader;
import io.millrace.proxy.control.report.StatusReport;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A response to {@code GET /status}, as {@code ctl} and {@code top} show it.
 *
 * @param summaries the features' lines above the pools
 * @param tables the features' lines below the pools
 */
@NullMarked
record NodeStatus(StatusReport core, List<Line> summaries, List<Line> tables) {

    static NodeStatus of(AdminClient.Answer answer) throws CommandFailure {
        StatusReport core = answer.as(StatusReport.class);
        if (core.node() == null) {
            throw ReportReader.unexpected("names no node");
        }
        NodeStatus status = new NodeStatus(core, new ArrayList<>(), new ArrayList<>());
        for (StatusMember<?> member : StatusMember.all()) {
            status.add(member, answer);
        }
        return status;
    }

    private <T> void add(StatusMember<T> member, AdminClient.Answer answer) throws CommandFailure {
        T report = ReportReader.member(answer.text(), member.name(), member.type());
        if (report != null) {
            addBlock(summaries, member.summary(report));
            addBlock(tables, member.table(report));
        }
    }

    private static void addBlock(List<Line> lines, List<Line> block) {
        if (!block.isEmpty()) {
            lines.add(Line.plain(""));
            lines.addAll(block);
        }
    }
}

package io.millrace.proxy.cli;

import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ReportReader;
import io.millrace.proxy.control.report.StatusReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
        NodeStatus status = new NodeStatus(core(answer), new ArrayList<>(), new ArrayList<>());
        Map<String, Object> reports = StatusMember.reports(answer);
        StatusMember.all().forEach(member -> status.add(member, reports));
        return status;
    }

    /** Without the features' members. */
    static StatusReport core(AdminClient.Answer answer) throws CommandFailure {
        StatusReport core = answer.as(StatusReport.class);
        if (core.node() == null) {
            throw ReportReader.unexpected("names no node");
        }
        return core;
    }

    private <T> void add(StatusMember<T> member, Map<String, Object> reports) {
        T report = member.in(reports);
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

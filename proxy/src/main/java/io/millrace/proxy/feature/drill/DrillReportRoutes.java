package io.millrace.proxy.feature.drill;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.feature.drill.report.DrillReport;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import io.millrace.proxy.feature.drill.report.ReportPage;
import io.millrace.proxy.feature.drill.report.ReportText;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The routes that list and return the reports of drills. */
@NullMarked
public final class DrillReportRoutes {
    private static final String LATEST = "latest";

    private enum Format {
        JSON,
        TEXT,
        HTML
    }

    /** The recent reports. */
    public record ReportList(
            @JsonPropertyDescription("Newest first") List<ReportEntry> reports,

            @JsonPropertyDescription("Stored reports that were skipped, and failed writes")
            List<String> problems) {}

    /** One line of the list. */
    public record ReportEntry(
            String id,
            String name,
            Instant startedAt,
            long durationMillis,
            Verdict verdict,
            boolean passed,

            @JsonPropertyDescription("Missing while the drill runs")
            DrillEnd.@Nullable Reason endReason,

            String summary) {
        static ReportEntry of(DrillReport report) {
            DrillReport.EndCause end = report.end();
            return new ReportEntry(
                    report.id(),
                    report.name(),
                    report.startedAt(),
                    report.durationMillis(),
                    report.verdict(),
                    report.passed(),
                    end == null ? null : end.reason(),
                    report.summary());
        }
    }

    private final NodeContext node;

    DrillReportRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get("/drills/reports", "List the reports of recent drills", ReportList.class, call -> list()),
                Route.get(
                                "/drills/reports/{id}",
                                "Show the report of a drill, or the latest",
                                DrillReport.class,
                                this::show)
                        .asking(Map.of("format", "json (default), text or html")));
    }

    private Answer list() {
        return Answer.json(new ReportList(
                node.part(NodeDrillReports.class).reports().recent().stream()
                        .map(DrillReport::shown)
                        .map(ReportEntry::of)
                        .toList(),
                node.part(NodeDrillReports.class).reports().problems()));
    }

    private Answer show(Call call) throws Problem {
        Format format = call.word("format", Format.class, Format.JSON);
        String id = call.named("id");
        List<DrillReport> recent = node.part(NodeDrillReports.class).reports().recent();
        DrillReport report = recent.stream()
                .filter(each -> id.equals(LATEST) || id.equals(each.id()))
                .findFirst()
                .map(DrillReport::shown)
                .orElseThrow(() -> new Problem(
                        HttpResponseStatus.NOT_FOUND,
                        recent.isEmpty()
                                ? "there is no drill report"
                                : "no such drill report (expected: latest, or one of "
                                        + recent.stream().map(DrillReport::id).collect(Collectors.joining(", "))
                                        + ")"));
        return switch (format) {
            case JSON -> Answer.json(report);
            case TEXT -> document("text/plain", ReportText.of(report));
            case HTML -> document("text/html", ReportPage.of(report));
        };
    }

    private static Answer document(String type, String content) {
        return new Answer.Whole(
                HttpResponseStatus.OK, type + "; charset=utf-8", content.getBytes(StandardCharsets.UTF_8));
    }
}

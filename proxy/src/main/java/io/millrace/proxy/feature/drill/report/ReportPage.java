package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.control.admin.PageStyle;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.drill.report.DrillReport.Chart;
import io.millrace.proxy.feature.drill.report.ReportSections.Fact;
import io.millrace.proxy.feature.drill.report.ReportSections.Table;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A report as one HTML page without scripts or external resources. All text in it is escaped. */
@NullMarked
public final class ReportPage {
    private final Markup page = new Markup();

    private ReportPage() {}

    public static String of(DrillReport report) {
        return new ReportPage().render(report);
    }

    private String render(DrillReport report) {
        ReportSections sections = new ReportSections(report);
        String verdict = Words.word(report.verdict());
        page.add("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">")
                .add("<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">")
                .add("<title>Drill %s: %s</title>", report.name(), verdict)
                .style(PageStyle.STYLE)
                .add("</head><body><main>")
                .add("<header><p class=\"quiet\">Millrace drill report</p><h1>%s</h1></header>", report.name())
                .add("<div class=\"verdict %s\"><p><strong>%s</strong> %s</p>", verdict, verdict, report.summary());
        report.notes().forEach(note -> page.add("<p>%s</p>", note));
        page.add("</div>");
        facts("about", sections.about());
        facts("figures", sections.times());
        facts("figures", sections.counts());
        charts(report);
        table(sections.expectations(), true);
        sections.details().forEach(table -> table(table, false));
        return page.add("</main></body></html>\n").toString();
    }

    private void charts(DrillReport report) {
        Chart chart = report.chart();
        if (!chart.nodes().isEmpty()) {
            TrafficChart.nodes(report).write(page);
        }
        if (!chart.links().isEmpty()) {
            TrafficChart.links(report).write(page);
        }
        if (!chart.zones().isEmpty() || chart.addressPools().isEmpty()) {
            TrafficChart.requests(report).write(page);
        }
        if (!chart.addressPools().isEmpty()) {
            TrafficChart.dnsAnswers(report).write(page);
        }
    }

    private void facts(String kind, List<Fact> facts) {
        page.add("<dl class=\"%s\">", kind);
        for (Fact fact : facts) {
            page.add("<div><dt>%s</dt><dd>%s <small>%s</small></dd></div>", fact.label(), fact.value(), fact.remark());
        }
        page.add("</dl>");
    }

    private void table(Table table, boolean endsWithVerdict) {
        if (table.rows().isEmpty()) {
            return;
        }
        page.add("<section><h2>%s</h2><table><thead><tr>", table.title());
        int columns = table.header().size();
        for (int column = 0; column < columns; column++) {
            page.add(
                    "<th scope=\"col\" class=\"%s\">%s</th>",
                    table.numeric(column) ? "number" : "", table.header().get(column));
        }
        page.add("</tr></thead><tbody>");
        for (List<String> row : table.rows()) {
            page.add("<tr>");
            for (int column = 0; column < columns; column++) {
                String cell = row.get(column);
                String kind = table.numeric(column) ? "number" : "";
                page.add("<td class=\"%s\">%s</td>", endsWithVerdict && column == columns - 1 ? cell : kind, cell);
            }
            page.add("</tr>");
        }
        page.add("</tbody></table></section>");
    }
}

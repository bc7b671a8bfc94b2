package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.control.report.Columns;
import io.millrace.proxy.feature.drill.report.ReportSections.Fact;
import io.millrace.proxy.feature.drill.report.ReportSections.Table;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A report as plain text for a terminal or a pipeline's log. */
@NullMarked
public final class ReportText {
    /** Characters that a terminal would act on. */
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private final StringBuilder out = new StringBuilder();

    private ReportText() {}

    public static String of(DrillReport report) {
        ReportSections sections = new ReportSections(report);
        ReportText text = new ReportText();
        text.line("Drill " + report.name() + ": " + report.verdict().name());
        text.line(report.summary());
        report.notes().forEach(text::line);
        text.facts(sections.about());
        text.facts(Stream.concat(sections.times().stream(), sections.counts().stream())
                .toList());
        text.table(sections.expectations());
        sections.details().forEach(text::table);
        return text.out.toString();
    }

    private void facts(List<Fact> facts) {
        line("");
        columns(
                facts.stream()
                        .map(fact -> List.of(
                                fact.label(),
                                fact.value() + (fact.remark().isEmpty() ? "" : " (" + fact.remark() + ")")))
                        .toList(),
                "",
                column -> false);
    }

    private void table(Table table) {
        if (!table.rows().isEmpty()) {
            line("");
            line(table.title());
            List<String> header = table.header().stream()
                    .map(name -> name.toUpperCase(Locale.ROOT))
                    .toList();
            columns(Stream.concat(Stream.of(header), table.rows().stream()).toList(), "  ", table::numeric);
        }
    }

    private void columns(List<List<String>> rows, String indent, IntPredicate alignRight) {
        Columns.align(rows, indent, alignRight).forEach(this::line);
    }

    private void line(String text) {
        out.append(CONTROL.matcher(text).replaceAll("?").stripTrailing()).append('\n');
    }
}

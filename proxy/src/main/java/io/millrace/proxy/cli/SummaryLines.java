package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ClientEffect;
import io.millrace.proxy.control.report.Summary;
import io.millrace.proxy.control.report.Summary.CauseRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A node's summary as text: what clients get, then each cause with its effect and consequences indented. */
@NullMarked
final class SummaryLines {

    private SummaryLines() {}

    /** The headline and at most {@code most} more lines. Causes get them first, and share what is left. */
    static List<Line> of(Summary summary, int most, boolean unfolded) {
        List<Line> lines = new ArrayList<>();
        int waiting = summary.causes().size();
        for (CauseRow row : summary.causes()) {
            int room = (most - lines.size()) / waiting - 1;
            waiting--;
            lines.add(new Line(Tone.of(row.cause().severity()), row.cause().text()));
            details(row, room, unfolded).forEach(line -> lines.add(new Line(line.tone(), "  " + line.text())));
        }
        ClientEffect clients = summary.clients();
        Line headline = new Line(
                Tone.of(clients.severity()),
                clients.text() + (clients.detail().isEmpty() ? "" : ": " + clients.detail()));
        return Stream.concat(Stream.of(headline), Line.first(most, lines, summary.omitted()).stream())
                .toList();
    }

    private static List<Line> details(CauseRow row, int room, boolean unfolded) {
        List<Line> lines = new ArrayList<>();
        String effect = Objects.requireNonNullElse(row.effect(), "");
        boolean repeated = unfolded
                && room > 1
                && row.consequences().stream().anyMatch(each -> each.text().startsWith(effect));
        if (!effect.isEmpty() && !repeated && room > 0) {
            lines.add(Line.plain(effect));
        }
        if (unfolded && room > lines.size()) {
            List<Line> consequences = row.consequences().stream()
                    .map(each -> new Line(Tone.of(each.severity()), each.text()))
                    .toList();
            lines.addAll(Line.first(room - lines.size(), consequences, row.omitted()));
        }
        return lines;
    }
}

package io.millrace.proxy.feature.links;

import io.millrace.proxy.config.value.BitRate;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.links.LinkRoutes.ChangedLink;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What {@code ctl} prints about the links to backends. */
@NullMarked
final class LinkTables {

    private LinkTables() {}

    static List<Line> links(List<LinkReport> links) {
        TextTable table = new TextTable(
                "LINK",
                "STATE",
                "ZONES",
                "LOSS",
                "DELAY",
                "CONNECTIONS",
                "SENT/S",
                "RECEIVED/S",
                "BANDWIDTH",
                "IF LOST");
        for (LinkReport link : links) {
            long active =
                    link.zones().stream().filter(LinkReport.LinkToZone::active).count();
            table.add(
                    tone(link),
                    link.name(),
                    Words.word(link.state()) + (link.drained() ? ", drained" : ""),
                    active + " of " + link.zones().size(),
                    percent(link.loss()),
                    link.delayMillis() != null ? Words.millis(link.delayMillis()) : "",
                    link.connections(),
                    rate(link.sent()),
                    rate(link.received()),
                    rate(link.bandwidth()),
                    percent(link.loadIfLost()));
        }
        return table.lines();
    }

    /** The response to a drain or its undo. */
    static List<Line> changed(ChangedLink response) {
        return links(response.link() != null ? List.of(response.link()) : List.of());
    }

    private static Tone tone(LinkReport link) {
        if (LinkProblems.isFailed(link) || link.warning() != null) {
            return Tone.WARN;
        }
        return link.drained() ? Tone.HAND : Tone.PLAIN;
    }

    private static String percent(@Nullable Double share) {
        return share == null ? "" : Math.round(100 * share) + " %";
    }

    private static String rate(@Nullable Long bitsPerSecond) {
        return bitsPerSecond == null || bitsPerSecond == 0 ? "" : BitRate.format(bitsPerSecond);
    }
}

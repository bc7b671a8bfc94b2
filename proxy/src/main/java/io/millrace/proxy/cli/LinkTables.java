package io.millrace.proxy.cli;

import io.millrace.proxy.backend.health.LinkStatus;
import java.util.stream.Stream;
import io.millrace.proxy.control.report.LinkReport;
import io.millrace.proxy.control.report.Words;
import org.jspecify.annotations.Nullable;
import io.millrace.proxy.control.report.LinkProblems;
import io.millrace.proxy.control.admin.LinkRoutes.ChangedLink;
import io.millrace.proxy.config.BitRate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** What {@code ctl} prints about the links to backends. */
@NullMarked
final class LinkTables {

    private LinkTables() {}

    static List<Line> links(List<LinkReport> links) {
        TextTable table =
                new TextTable("LINK", "STATE", "ZONES", "CONNECTIONS", "SENT/S", "RECEIVED/S", "BANDWIDTH", "IF LOST");
        for (LinkReport link : links) {
            long active = link.zones().stream().filter(LinkReport.LinkToZone::active).count();
            table.add(
                    tone(link),
                    link.name(),
                    Words.word(link.state()) + (link.drained() ? ", drained" : ""),
                    active + " of " + link.zones().size(),
                    link.connections(),
                    rate(link.sent()),
                    rate(link.received()),
                    rate(link.bandwidth()),
                    link.loadIfLost() != null
                            ? Math.round(100 * link.loadIfLost()) + " %"
                            : "");
        }
        return table.lines();
    }

    /** The response to a drain or its undo. */
    static List<Line> changed(ChangedLink response) {
        return links(response.link() != null ? List.of(response.link()) : List.of());
    }

    /** The table in {@code ctl status} and an empty line; nothing for a node without links. */
    static List<Line> overview(List<LinkReport> links) {
        return links.isEmpty() ? List.of() : Stream.concat(links(links).stream(), Stream.of(Line.plain(""))).toList();
    }

    static List<String> names(List<LinkReport> links) {
        return links.stream().map(LinkReport::name).toList();
    }

    private static Tone tone(LinkReport link) {
        if (link.state() == LinkStatus.State.DOWN) {
            return Tone.BAD;
        }
        if (LinkProblems.isFailed(link) || link.warning() != null) {
            return Tone.WARN;
        }
        return link.drained() ? Tone.HAND : Tone.PLAIN;
    }

    private static String rate(@Nullable Long bitsPerSecond) {
        return bitsPerSecond == null || bitsPerSecond == 0 ? "" : BitRate.format(bitsPerSecond);
    }
}

package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.link.LinkState;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Topic;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.links.LinkReport.LinkDrain;
import io.millrace.proxy.feature.links.LinkReport.LinkRole;
import io.millrace.proxy.feature.links.LinkReport.LinkToZone;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Derives the problems of links from their reports. */
@NullMarked
public final class LinkProblems {

    private LinkProblems() {}

    public static List<ProblemReport> of(List<LinkReport> links) {
        List<ProblemReport> found = new ArrayList<>();
        Set<String> onBackup = new TreeSet<>();
        for (LinkReport link : links) {
            String name = "link " + link.name();
            if (isFailed(link)) {
                Severity severity = link.state() == LinkStatus.State.DOWN ? Severity.CRITICAL : Severity.WARNING;
                found.add(ProblemReport.of(name, severity, name + ": " + failure(link))
                        .survivable()
                        .explaining(paths(link))
                        .following(List.of(Topic.Kind.TARGET.of(name))));
            }
            if (link.warning() != null) {
                found.add(ProblemReport.of("load of " + name, Severity.WARNING, link.warning()));
            }
            LinkDrain drain = link.override();
            if (drain != null) {
                String text = name + ": draining" + Words.whoAndWhy(drain.until(), drain.by(), drain.reason())
                        + Words.where(drain.scope(), drain.node());
                found.add(ProblemReport.of(Severity.MANUAL, text)
                        .offering("restore-link", null, null, link.name())
                        .explaining(paths(link)));
            }
            link.zones().stream()
                    .filter(zone -> zone.active() && zone.role() == LinkRole.BACKUP)
                    .forEach(zone -> onBackup.add(zoneName(zone)));
        }
        onBackup.forEach(zone -> found.add(ProblemReport.of(Severity.WARNING, "zone " + zone + " uses its backup links")
                .following(List.of(Topic.Kind.LINK_TO_ZONE_LOST.of(zone)))));
        return found;
    }

    /** A degraded link still reaches its zones, so it does not explain their failure. */
    private static List<Topic> paths(LinkReport link) {
        return link.zones().stream()
                .filter(zone -> link.drained() || (zone.state() != LinkState.UP && zone.state() != LinkState.DEGRADED))
                .map(zone -> Topic.Kind.LINK_TO_ZONE_LOST.of(zoneName(zone)))
                .toList();
    }

    public static boolean isFailed(LinkReport link) {
        return link.state() != LinkStatus.State.UP && link.state() != LinkStatus.State.UNKNOWN;
    }

    private static String failure(LinkReport link) {
        String state = link.state() == LinkStatus.State.HOLD_DOWN ? "recovered, in hold-down" : "DOWN";
        if (link.state() == LinkStatus.State.DEGRADED) {
            state = "degraded";
        } else if (link.state() == LinkStatus.State.PARTIAL) {
            state = link.zones().stream()
                    .filter(zone -> zone.state() == LinkState.DOWN || zone.state() == LinkState.HOLD_DOWN)
                    .map(LinkProblems::zoneName)
                    .collect(Collectors.joining(", ", "failed towards ", ""));
        }
        return link.cause() == null ? state : state + " (" + link.cause() + ")";
    }

    private static String zoneName(LinkToZone zone) {
        return zone.pool() + "/" + zone.zone();
    }
}

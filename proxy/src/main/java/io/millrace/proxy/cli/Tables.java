package io.millrace.proxy.cli;

import io.millrace.proxy.config.value.BitRate;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.BandwidthGroupReport;
import io.millrace.proxy.control.report.ClusterReport;
import io.millrace.proxy.control.report.Condition;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.EventReport;
import io.millrace.proxy.control.report.HolderReport;
import io.millrace.proxy.control.report.ListenerReport;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.SessionsReport;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Answers of the admin API as tables. */
final class Tables {

    private Tables() {}

    /** An endpoint with the name of its pool. */
    record Member(String pool, EndpointReport endpoint) {

        Tone tone(Condition condition, Set<String> unservedPools) {
            return unservedPools.contains(pool)
                    ? Tone.of(condition.severity())
                    : Tone.ofSurvivable(condition.severity());
        }

        /** Some of one pool. */
        static List<Member> of(String pool, List<EndpointReport> endpoints) {
            return endpoints.stream()
                    .map(endpoint -> new Member(pool, endpoint))
                    .toList();
        }

        /** Those of some pools. */
        static List<Member> of(List<PoolReport> pools) {
            return pools.stream()
                    .flatMap(pool -> of(pool.name(), pool.endpoints()).stream())
                    .toList();
        }
    }

    /** Only such an endpoint has another colour in a pool whose clients go unserved. */
    static boolean isCritical(EndpointReport endpoint) {
        return Condition.ofEndpoint(endpoint).with(endpoint.recent()).severity() == Severity.CRITICAL;
    }

    /** Red is only for unserved clients. */
    static Tone tone(Condition condition, boolean unserved) {
        return unserved ? Tone.BAD : Tone.ofSurvivable(condition.severity());
    }

    static List<Line> withNote(List<Line> lines, String noteOrNull) {
        return Stream.concat(lines.stream(), Stream.ofNullable(noteOrNull).map(Line::plain))
                .toList();
    }

    static List<Line> listeners(List<ListenerReport> listeners) {
        TextTable table =
                new TextTable("LISTENER", "PROTOCOL", "ADDRESS", "OPEN", "ACCEPTED", "REQUESTS", "UNSERVED", "P99");
        for (ListenerReport listener : listeners) {
            table.add(
                    Tone.PLAIN,
                    listener.name(),
                    Words.word(listener.protocol()),
                    Words.list(listener.addresses()),
                    listener.open(),
                    listener.accepted(),
                    listener.exchanges(),
                    listener.unserved(),
                    Words.p99(listener.latency()));
        }
        return table.lines();
    }

    static List<Line> bandwidthGroups(List<BandwidthGroupReport> groups) {
        TextTable table = new TextTable("BANDWIDTH GROUP", "RATE", "LISTENERS", "IN", "OUT", "THROTTLED", "DROPPED");
        for (BandwidthGroupReport group : groups) {
            table.add(
                    Tone.PLAIN,
                    group.name(),
                    BitRate.format(group.bitsPerSecond()),
                    Words.list(group.listeners()),
                    Words.bytes(group.bytesIn()),
                    Words.bytes(group.bytesOut()),
                    group.throttledIn() + group.throttledOut(),
                    group.droppedDatagrams());
        }
        return table.lines();
    }

    static List<Line> pools(List<PoolReport> pools, Set<String> unserved) {
        TextTable table = new TextTable("POOL", "AVAILABLE", "TIERS", "P50", "P99", "UNSERVED", "STATE");
        for (PoolReport pool : pools) {
            Condition condition = Condition.ofPool(pool).with(pool.recent());
            table.add(
                    tone(condition, unserved.contains(pool.name())),
                    pool.name(),
                    pool.availability(),
                    tiers(pool),
                    pool.latency() == null ? "" : Words.millis(pool.latency().p50Millis()),
                    Words.p99(pool.latency()),
                    Objects.requireNonNullElse(pool.unserved(), pool.unavailable()),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    /** The shares of a pool's tiers, the first one first. */
    private static String tiers(PoolReport pool) {
        List<String> shares = new ArrayList<>();
        pool.tiers().forEach(tier -> shares.add(Percent.coarse(tier.share())));
        return String.join(" | ", shares);
    }

    static List<Line> endpoints(List<Member> members, Set<String> unserved) {
        TextTable table = new TextTable(
                "POOL", "ENDPOINT", "ZONE", "WEIGHT", "SHARE", "ACTIVE", "SENT", "FAILED", "P99", "STATE");
        for (Member member : members) {
            EndpointReport endpoint = member.endpoint();
            Condition condition = Condition.ofEndpoint(endpoint).with(endpoint.recent());
            table.add(
                    member.tone(condition, unserved),
                    member.pool(),
                    endpoint.name(),
                    endpoint.zone(),
                    endpoint.weight(),
                    Percent.coarse(endpoint.share()),
                    endpoint.inFlight(),
                    endpoint.exchanges(),
                    endpoint.failures(),
                    Words.p99(endpoint.latency()),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    /** An event in one line, so that one can follow another. */
    static Line event(EventReport event) {
        List<String> causes = new ArrayList<>();
        event.causes().forEach(cause -> causes.add(cause.words()));
        String text = Words.instant(event.at()) + "  "
                + event.pool() + "  "
                + event.event() + "  " + event.subject() + "  "
                + event.before() + " -> " + event.after()
                + (event.drill() != null ? "  [drill]" : "");
        return new Line(
                event.trouble() ? Tone.WARN : Tone.PLAIN,
                causes.isEmpty() ? text : text + "  (" + String.join("; ", causes) + ")");
    }

    static List<Line> events(List<EventReport> events) {
        return events.stream().map(Tables::event).toList();
    }

    static List<Line> sessions(List<SessionsReport> tables) {
        TextTable table = new TextTable("POOL", "BY", "SESSIONS", "LIMIT", "EVICTED", "MEMORY");
        for (SessionsReport each : tables) {
            table.add(
                    each.evicted() > 0 ? Tone.WARN : Tone.PLAIN,
                    each.pool(),
                    Words.word(each.on()),
                    each.sessions(),
                    each.limit(),
                    each.evicted(),
                    Words.bytes(each.memoryBytes()));
        }
        return table.worstFirst().lines();
    }

    private static String holds(HolderReport holderOrNull) {
        return holderOrNull == null || !holderOrNull.known() ? "unknown" : Words.list(holderOrNull.addresses());
    }

    static List<Line> cluster(ClusterReport cluster) {
        boolean ready = cluster.ready();
        Map<String, HolderReport> holders = new HashMap<>();
        cluster.holders().forEach(holder -> holders.put(holder.node(), holder));
        TextTable table = new TextTable("NODE", "READY", "HOLDS", "LAG", "DIFFERED", "LINK");
        if (!holders.isEmpty()) {
            HolderReport own = cluster.holders().getFirst();
            Tone tone = own.ready() ? Tone.PLAIN : Tone.WARN;
            table.add(tone, own.node(), own.ready() ? "yes" : "no", holds(own), "", "", "this node");
        }
        for (ClusterReport.PeerReport peer : cluster.peers()) {
            HolderReport holder = holders.get(peer.name());
            boolean peerReady = peer.ready() && (holder == null || holder.ready());
            boolean relayed = !peer.via().isEmpty();
            table.add(
                    peerReady && !relayed ? Tone.PLAIN : Tone.WARN,
                    peer.name(),
                    peerReady ? "yes" : "no",
                    holders.isEmpty() ? "" : holds(holder),
                    peer.lag(),
                    peer.differences(),
                    relayed ? "relayed through " + Words.list(peer.via()) : "direct");
        }
        for (String name : cluster.unreachable()) {
            table.add(Tone.WARN, name, "", holders.isEmpty() ? "" : holds(null), "", "", "unreachable");
        }
        TextTable digests = new TextTable("SESSIONS OF", "DIGEST");
        for (ClusterReport.DigestReport each : cluster.digests()) {
            digests.add(Tone.PLAIN, each.pool(), each.digest());
        }
        List<Line> lines = new ArrayList<>();
        lines.add(new Line(
                ready ? Tone.PLAIN : Tone.WARN,
                "cluster " + cluster.name() + ": this node is " + (ready ? "" : "not ") + "ready: "
                        + cluster.reason()));
        lines.add(Line.plain("members: " + Words.list(cluster.members())));
        lines.addAll(table.worstFirst().lines());
        if (!cluster.digests().isEmpty()) {
            lines.add(Line.plain(""));
            lines.addAll(digests.lines());
        }
        return lines;
    }
}

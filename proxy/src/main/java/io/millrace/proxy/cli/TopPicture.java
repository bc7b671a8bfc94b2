package io.millrace.proxy.cli;

import io.millrace.proxy.cli.Tables.Member;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Condition;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.NodeReport;
import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.control.report.WarmUpReport;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** What {@code top} shows: what is wrong, pools, endpoints, latest events; with rates between two answers of a node. */
final class TopPicture {

    private static final int EVENTS = 5;

    /** Between answers that are closer, a rate would be chance. */
    private static final double SHORTEST_SECONDS = 0.2;

    private final StatusReport now;
    private final double seconds;
    private final Map<String, EndpointReport> before = new HashMap<>();

    TopPicture(StatusReport before, StatusReport now) {
        this.now = now;
        this.seconds = (now.uptimeMillis() - before.uptimeMillis()) / 1000.0;
        Member.of(before.pools()).forEach(member -> this.before.put(key(member), member.endpoint()));
    }

    private static String key(Member member) {
        return member.pool() + "/" + member.endpoint().zone() + "/"
                + member.endpoint().name();
    }

    /** Who tells this, since when it runs, and how many clients it has. */
    static Line title(StatusReport status) {
        NodeReport node = status.node();
        WarmUpReport warmUp = status.warmUp();
        int forwarded = status.listeners().stream()
                .mapToInt(listener -> Objects.requireNonNullElse(listener.forwarded(), 0))
                .sum();
        return Line.plain(node.name() + "  Millrace "
                + node.version() + "  up "
                + Words.lasting(status.uptimeMillis()) + "  connections "
                + node.connections() + " of "
                + node.connectionLimit() + (forwarded == 0 ? "" : ", and " + forwarded + " forwarded")
                + (warmUp == null || warmUp.equals(WarmUpReport.OFF) ? "" : "  " + warmUp.describe()));
    }

    /** The picture in at most {@code height} lines, of which each part gets some. */
    List<Line> lines(int height) {
        List<Line> events = Tables.events(now.events());
        List<Line> latest = events.subList(Math.max(0, events.size() - Math.min(EVENTS, height / 5)), events.size());
        List<Line> lines = new ArrayList<>();
        lines.add(title(now));
        lines.addAll(Tables.problems(now.problems(), height / 4));
        lines.add(Line.plain(""));
        int left = height - lines.size() - latest.size() - 2;
        List<Line> pools = Line.first(Math.max(2, left / 2), pools());
        lines.addAll(pools);
        lines.add(Line.plain(""));
        lines.addAll(Line.first(Math.max(2, left - pools.size()), endpoints()));
        lines.add(Line.plain(""));
        // The latest events are seen on the smallest screen, too.
        List<Line> shown = new ArrayList<>(lines.subList(0, Math.min(height - latest.size(), lines.size())));
        shown.addAll(latest);
        return shown;
    }

    private List<Line> pools() {
        TextTable table = new TextTable("POOL", "PER SECOND", "FAILED", "P99", "AVAILABLE", "TIERS", "STATE");
        for (PoolReport pool : now.pools()) {
            List<Member> members = Member.of(List.of(pool));
            long served = members.stream().mapToLong(this::served).sum();
            long failed = members.stream().mapToLong(this::failed).sum();
            Condition condition = Condition.ofPool(pool).with(pool.recent());
            table.add(
                    Tone.of(condition.severity()),
                    pool.name(),
                    rate(served),
                    rate(failed),
                    Words.p99(pool.latency()),
                    pool.availability(),
                    Tables.tiers(pool),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    private List<Line> endpoints() {
        TextTable table = new TextTable("ENDPOINT", "PER SECOND", "FAILED", "P99", "ACTIVE", "SHARE", "STATE");
        for (Member member : Member.of(now.pools())) {
            EndpointReport endpoint = member.endpoint();
            Condition condition = Condition.ofEndpoint(endpoint).with(endpoint.recent());
            table.add(
                    Tone.of(condition.severity()),
                    member.pool() + "/" + endpoint.name(),
                    rate(served(member)),
                    rate(failed(member)),
                    Words.p99(endpoint.latency()),
                    endpoint.inFlight(),
                    Percent.coarse(endpoint.share()),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    private long served(Member member) {
        EndpointReport earlier = before.getOrDefault(key(member), member.endpoint());
        return member.endpoint().exchanges() - earlier.exchanges();
    }

    private long failed(Member member) {
        EndpointReport earlier = before.getOrDefault(key(member), member.endpoint());
        return member.endpoint().failures() - earlier.failures();
    }

    /** A dash where there is none, as when the node was started anew between the two answers. */
    private String rate(long gained) {
        return seconds < SHORTEST_SECONDS || gained < 0 ? "-" : String.format(Locale.ROOT, "%.0f", gained / seconds);
    }
}

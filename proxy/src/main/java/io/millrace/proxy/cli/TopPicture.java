package io.millrace.proxy.cli;

import io.millrace.proxy.cli.Tables.Member;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Condition;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.NodeReport;
import io.millrace.proxy.control.report.OutcomeReport;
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
import java.util.Set;
import java.util.function.ToLongFunction;

/** What {@code top} shows: the summary, pools, endpoints, latest events; with rates between two answers of a node. */
final class TopPicture {

    private static final int EVENTS = 5;

    /** A lower screen has no room for consequences. */
    private static final int UNFOLDED_HEIGHT = 40;

    /** Between answers that are closer, a rate would be chance. */
    private static final double SHORTEST_SECONDS = 0.2;

    private final StatusReport now;
    private final double seconds;
    private final Set<String> unserved;
    private final Map<String, EndpointReport> before = new HashMap<>();
    private final Map<String, Long> unavailableBefore = new HashMap<>();

    TopPicture(StatusReport before, StatusReport now) {
        this.now = now;
        this.unserved = Set.copyOf(now.summary().unservedPools());
        this.seconds = (now.uptimeMillis() - before.uptimeMillis()) / 1000.0;
        before.pools().forEach(pool -> unavailableBefore.put(pool.name(), pool.unavailable()));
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
        return lines(height, SummaryLines.of(now.summary(), height / 4, height >= UNFOLDED_HEIGHT));
    }

    /** The last picture of a node that no longer responds, without its claim about clients or its colours. */
    List<Line> outdated(int height, String why) {
        List<Line> notice =
                List.of(Line.plain("no response from the node: what clients get is unknown"), Line.plain(why));
        return lines(height, notice).stream()
                .map(line -> new Line(notice.contains(line) ? Tone.WARN : Tone.PLAIN, line.text()))
                .toList();
    }

    private List<Line> lines(int height, List<Line> summary) {
        List<Line> events = Tables.events(now.events());
        List<Line> latest = events.subList(Math.max(0, events.size() - Math.min(EVENTS, height / 8)), events.size());
        List<Line> lines = new ArrayList<>();
        lines.add(title(now));
        lines.addAll(summary);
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
        TextTable table = new TextTable("POOL", "REQ/S", "UNSERVED", "P99", "AVAILABLE", "STATE");
        for (PoolReport pool : busiestFirst(now.pools(), each -> load(each.recent(), Member.of(List.of(each))))) {
            List<Member> members = Member.of(List.of(pool));
            long served = members.stream().mapToLong(this::served).sum();
            Condition condition = Condition.ofPool(pool).with(pool.recent());
            table.add(
                    Tables.tone(condition, unserved.contains(pool.name())),
                    pool.name(),
                    rate(served + pool.unavailable() - unavailableBefore.getOrDefault(pool.name(), pool.unavailable())),
                    pool.recent() == null ? null : Percent.coarse(pool.recent().unservedPercent()),
                    Words.p99(pool.latency()),
                    pool.availability(),
                    condition.words());
        }
        return table.worstFirst().lines();
    }

    private List<Line> endpoints() {
        TextTable table = new TextTable("ENDPOINT", "REQ/S", "FAILED", "P99", "ACTIVE", "SHARE", "STATE");
        for (Member member : busiestFirst(
                Member.of(now.pools()), each -> load(each.endpoint().recent(), List.of(each)))) {
            EndpointReport endpoint = member.endpoint();
            Condition condition = Condition.ofEndpoint(endpoint).with(endpoint.recent());
            table.add(
                    member.tone(condition, unserved),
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

    private static <T> List<T> busiestFirst(List<T> rows, ToLongFunction<T> load) {
        return rows.stream()
                .map(row -> Map.entry(row, -load.applyAsLong(row)))
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Mostly of the last 10 s, so that rows do not change places every second. */
    private long load(OutcomeReport recentOrNull, List<Member> members) {
        return OutcomeReport.orNone(recentOrNull).total()
                + members.stream()
                        .mapToLong(member -> served(member) + member.endpoint().inFlight())
                        .sum();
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

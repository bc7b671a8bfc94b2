package io.millrace.proxy.feature.overload;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.pool.EndpointLimiter;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Overload control in {@code /status} and {@code ctl status}. */
@NullMarked
final class OverloadStatusMember extends StatusMember<OverloadStatusMember.OverloadReport> {
    private static final int MAX_LINES = 21;

    record OverloadReport(List<PoolOverload> pools) {}

    record PoolOverload(
            String pool,

            @JsonPropertyDescription("Requests in the queue")
            int waiting,

            @JsonPropertyDescription("Requests shed since startup, by priority")
            ShedRequests shed,

            @JsonPropertyDescription("Requests sent to a later tier because the active one was full")
            long spilled,

            @JsonPropertyDescription("The endpoints that have a learned limit")
            List<EndpointOverload> endpoints) {

        IntSummaryStatistics enforcedLimits() {
            return endpoints.stream()
                    .filter(EndpointOverload::enforced)
                    .mapToInt(EndpointOverload::limit)
                    .summaryStatistics();
        }
    }

    record ShedRequests(long high, long normal, long low) {}

    record EndpointOverload(
            String name,
            String zone,

            @JsonPropertyDescription("Whether requests above the limit wait now")
            boolean enforced,

            @JsonPropertyDescription("Concurrent requests from this node")
            int limit,

            @JsonPropertyDescription("Its responses to this node when it was last saturated; 0 if unknown")
            double saturatedPerSecond) {}

    OverloadStatusMember() {
        super("overload", "Missing unless a pool has overload control");
    }

    @Override
    public @Nullable OverloadReport read(NodeContext node) {
        List<PoolOverload> pools = node.active().pools().stream()
                .filter(pool -> pool.config().connections().overload() != null)
                .map(OverloadStatusMember::report)
                .toList();
        return pools.isEmpty() ? null : new OverloadReport(pools);
    }

    private static PoolOverload report(Pool pool) {
        EndpointLimiter limiter = pool.counters().limiter();
        return new PoolOverload(
                pool.name(),
                limiter.waiting(),
                new ShedRequests(
                        limiter.shed(Priority.HIGH), limiter.shed(Priority.NORMAL), limiter.shed(Priority.LOW)),
                limiter.spilled(),
                pool.endpoints().stream()
                        .distinct()
                        .map(OverloadStatusMember::report)
                        .filter(endpoint -> endpoint.limit() > 0)
                        .toList());
    }

    private static EndpointOverload report(Endpoint endpoint) {
        LimitState state = endpoint.learnedLimit().state(NanoClock.now());
        Endpoint.Identity identity = endpoint.identity();
        return new EndpointOverload(
                identity.hostAndPort(), identity.zone(), state.enforced(), state.limit(), state.saturatedPerSecond());
    }

    /** A limit is no problem in itself. The core reports clients that go unserved. */
    @Override
    public List<ProblemReport> problems(OverloadReport report) {
        return List.of();
    }

    @Override
    public List<Line> table(OverloadReport report) {
        TextTable table =
                new TextTable("POOL", "OVERLOAD", "LIMIT", "WAITING", "SHED HIGH", "NORMAL", "LOW", "SPILLED");
        report.pools().stream()
                .sorted(Comparator.comparing(pool -> pool.enforcedLimits().getCount() == 0))
                .forEach(pool -> addRow(pool, table));
        return Line.first(MAX_LINES, table.lines());
    }

    private static void addRow(PoolOverload pool, TextTable table) {
        IntSummaryStatistics limits = pool.enforcedLimits();
        long limited = limits.getCount();
        table.add(
                limited == 0 ? Tone.PLAIN : Tone.WARN,
                pool.pool(),
                limited == 0
                        ? "no learned limit enforced"
                        : limited + (limited == 1 ? " endpoint" : " endpoints") + " limited",
                limited == 0 ? "-" : Long.toString(limits.getSum()),
                pool.waiting(),
                pool.shed().high(),
                pool.shed().normal(),
                pool.shed().low(),
                pool.spilled());
    }
}

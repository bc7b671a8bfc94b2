package io.millrace.proxy.feature.drill.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.DrillPlan;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a drill did to the traffic of all nodes, and whether that met the plan's expectations. */
@NullMarked
public record DrillReport(
        String id,
        String name,
        List<String> targets,
        DrillPlan.Depth depth,
        boolean hold,
        boolean forced,
        String by,

        @JsonPropertyDescription("The node on which the drill was started")
        String node,

        String reason,
        @JsonPropertyDescription("When the targets failed") Instant startedAt,

        @JsonPropertyDescription("When the rollback began; missing while the drill runs") @Nullable
        Instant endedAt,

        long durationMillis,

        @JsonPropertyDescription("Missing while the drill runs") @Nullable
        EndCause end,

        Verdict verdict,

        @JsonPropertyDescription("Whether every expectation held, also in a drill that was stopped")
        boolean passed,

        @JsonPropertyDescription("Whether the verdict has been given")
        boolean complete,

        @JsonPropertyDescription("Whether the time to return is still being measured")
        boolean returning,

        @JsonPropertyDescription("The reason for the verdict")
        String summary,

        List<String> notes,
        ShiftTimes times,
        RequestCounts requests,
        List<Expectation> expectations,
        List<ZoneLoad> zones,

        @JsonPropertyDescription("Empty unless the drill fails an address pool")
        List<AddressPoolLoad> addressPools,

        @JsonPropertyDescription("Empty unless the drill fails a link")
        List<LinkLoad> links,

        @JsonPropertyDescription("Empty unless the drill fails a node")
        List<FailedNode> failedNodes,

        List<DnsChange> dns,
        List<NodeResult> nodes,
        Chart chart) {

    /** The outcome of a drill or of one expectation. */
    public enum Verdict {
        RUNNING,
        PASSED,
        FAILED,
        /** The measurements do not suffice for a verdict. */
        INCONCLUSIVE,
        /** An operator ended a timed drill early, and nothing had failed. Only in a report as it is shown. */
        STOPPED
    }

    /** Why the drill ended. */
    public record EndCause(DrillEnd.Reason reason, String detail, String by, String node) {}

    /** How fast traffic moved. A time is missing if the event was not seen. */
    public record ShiftTimes(
            @JsonPropertyDescription("From the start until all targets were out of service on all nodes") @Nullable
            Long detectMillis,

            @JsonPropertyDescription("From the start until half of the targets' share of requests had moved") @Nullable
            Long move50Millis,

            @Nullable Long move90Millis,

            @JsonPropertyDescription("From the start until the last DNS answer had changed, without the TTL") @Nullable
            Long dnsChangeMillis,

            @JsonPropertyDescription("From the rollback until the targets had 95 % of their share again") @Nullable
            Long returnMillis,

            @Nullable Long dnsReturnMillis) {}

    /** Requests, TCP connections and UDP flows from the start to the rollback. */
    public record RequestCounts(
            long total,
            long failed,
            long retried,
            long toFailedTargets,

            @JsonPropertyDescription("The targets' share of the requests before the drill, 0 to 1")
            double baselineShare,

            @JsonPropertyDescription("Failed requests from the rollback until traffic had returned")
            long failedDuringReturn,

            @JsonPropertyDescription("Answers from address pools; counted if the drill fails one")
            long dnsQueries,

            @JsonPropertyDescription("Missing if the cache served none") @Nullable
            CacheUse cache) {}

    /** The requests that the cache served in place of a backend. They are part of the total, and none has failed. */
    public record CacheUse(
            long served,

            @JsonPropertyDescription("Those that got a stale response in place of an error")
            long staleOnError) {

        static final CacheUse NONE = new CacheUse(0, 0);

        CacheUse plus(CacheUse other) {
            return new CacheUse(served + other.served, staleOnError + other.staleOnError);
        }

        CacheUse minus(CacheUse other) {
            return new CacheUse(served - other.served, staleOnError - other.staleOnError);
        }
    }

    /** One entry of the plan's {@code expect} section. */
    public record Expectation(String name, String expected, String measured, Verdict verdict) {}

    /** The load of one zone of a pool during the drill. */
    public record ZoneLoad(
            String pool,
            String zone,
            boolean failed,
            long requests,
            double ratePerSecondBefore,

            @JsonPropertyDescription("Its share of the pool's requests once traffic had moved, 0 to 1")
            double share,

            @Nullable Double predictedShare,
            @JsonPropertyDescription("The busiest second") Workload peak,

            @JsonPropertyDescription(
                    "The predicted load at the peak demand of the last 24 hours; missing without demand")
            @Nullable
            Workload predicted,

            @JsonPropertyDescription("Missing if none is declared or learned") @Nullable
            Workload capacity,

            @JsonPropertyDescription("True if the capacity was learned at saturation, else missing") @Nullable
            Boolean capacityLearned) {}

    /** The load of one address pool during the drill. */
    public record AddressPoolLoad(
            String name,
            boolean failed,

            @JsonPropertyDescription(
                    "Its share of the DNS answers once they had changed, 0 to 1; missing without queries")
            @Nullable
            Double share,

            @JsonPropertyDescription("It counts all policies equally") @Nullable
            Double predictedShare,

            @JsonPropertyDescription("The highest load that its balancers reported; missing without reports") @Nullable
            Workload peak,

            @JsonPropertyDescription("The predicted load at peak demand; missing without demand") @Nullable
            Workload predicted,

            @JsonPropertyDescription("Missing if none is declared") @Nullable
            Workload capacity) {}

    /** The load on the links of one node that took over from failed ones, in bits per second in the busier direction. */
    public record LinkLoad(
            List<String> links,
            String node,
            @JsonPropertyDescription("The busiest second") long peak,

            @JsonPropertyDescription("At the peak of the last 24 hours")
            long predicted,

            @JsonPropertyDescription("0 unless each of the links declares one")
            long bandwidth) {}

    /** When a node that the drill fails changed its readiness. A time is missing if the change was not seen. */
    public record FailedNode(
            String name,

            @JsonPropertyDescription("From the start until it reported unready") @Nullable
            Long unreadyMillis,

            @JsonPropertyDescription("From the rollback until it was ready again") @Nullable
            Long readyMillis) {}

    /** What one node contributed. */
    public record NodeResult(
            String name,
            Coverage state,
            String detail,
            @Nullable Long requests,
            @Nullable Long failed) {
        /** How much of the drill the node's measurements cover. */
        public enum Coverage {
            COMPLETE,
            PARTIAL,
            MISSING,
            /** It had left the cluster before the drill. */
            UNREACHABLE
        }

        boolean incomplete() {
            return state == Coverage.PARTIAL || state == Coverage.MISSING;
        }
    }

    /** Rates per second, each the mean of one step. */
    public record Chart(
            @JsonPropertyDescription("The beginning of the first step, relative to the start")
            long fromMillis,

            long stepMillis,
            List<ChartLine> zones,
            List<ChartLine> links,
            List<ChartLine> addressPools,

            @JsonPropertyDescription("Empty unless the drill fails a node")
            List<ChartLine> nodes,

            List<Double> failed) {}

    /** The traffic of one zone, link, address pool or node. */
    public record ChartLine(String name, boolean failed, List<Double> rates) {}

    /**
     * This report as operators see it: a timed drill that was cut short says so. It is stored and sent with the
     * verdict on its measurements alone, which every release reads.
     */
    public DrillReport shown() {
        if (hold || !complete || end == null || end.reason() != DrillEnd.Reason.STOPPED || verdict == Verdict.FAILED) {
            return this;
        }
        String text = "Stopped early, after " + Units.time(durationMillis) + ". " + summary;
        return judged(Verdict.STOPPED, returning, text, notes);
    }

    /** The same report from a process that stopped before it had finished measuring. */
    DrillReport interrupted() {
        String why = "The node stopped before it had finished measuring.";
        return complete
                ? judged(verdict, false, summary, List.of(why))
                : judged(Verdict.INCONCLUSIVE, false, why, List.of());
    }

    private DrillReport judged(Verdict verdict, boolean returning, String summary, List<String> notes) {
        return new DrillReport(
                id,
                name,
                targets,
                depth,
                hold,
                forced,
                by,
                node,
                reason,
                startedAt,
                endedAt,
                durationMillis,
                end,
                verdict,
                passed,
                true,
                returning,
                summary,
                notes,
                times,
                requests,
                expectations,
                zones,
                addressPools,
                links,
                failedNodes,
                dns,
                nodes,
                chart);
    }
}

package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.drill.report.DrillReport.Expectation;
import io.millrace.proxy.feature.drill.report.DrillReport.FailedNode;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult;
import io.millrace.proxy.feature.drill.report.DrillReport.NodeResult.Coverage;
import io.millrace.proxy.feature.drill.report.DrillReport.RequestCounts;
import io.millrace.proxy.feature.drill.report.DrillReport.ShiftTimes;
import io.millrace.proxy.feature.drill.report.DrillReport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Gives the verdict on a drill and on each of its expectations. What was not measured never passes. Pure. */
@NullMarked
final class Judge {
    static final long MIN_REQUESTS = 20;
    /** The fewest requests for the targets from which a move can be timed. */
    private static final double MIN_DIVERTED = 10;

    /**
     * The measurements.
     *
     * @param hasEndpoints whether the drill fails endpoints or links, and not only address pools or nodes
     * @param diverted the requests that would have gone to the targets during the drill
     * @param restoredMillis from the rollback until the routing was as before; null if it is not
     */
    record Evidence(
            ShiftTimes times,
            RequestCounts counts,
            List<DnsChange> dns,
            List<NodeResult> nodes,
            List<FailedNode> failedNodes,
            boolean hasEndpoints,
            double diverted,
            @Nullable Long restoredMillis) {}

    record Outcome(Verdict verdict, String summary, List<Expectation> expectations, List<String> notes) {}

    private final DrillPlan plan;
    private final Evidence evidence;
    private final ShiftTimes times;

    Judge(DrillPlan plan, Evidence evidence) {
        this.plan = plan;
        this.evidence = evidence;
        this.times = evidence.times();
    }

    Outcome pending(@Nullable DrillEnd end) {
        return new Outcome(
                Verdict.RUNNING,
                end == null ? "The drill is running." : "The drill has ended, and its last measurements are awaited.",
                expectations().stream()
                        .map(each -> new Expectation(each.name(), each.expected(), each.measured(), Verdict.RUNNING))
                        .toList(),
                List.of());
    }

    Outcome outcome(DrillEnd end, boolean returning) {
        List<Expectation> expectations = expectations();
        List<String> notes = notes(returning);
        List<String> incomplete = evidence.nodes().stream()
                .filter(NodeResult::incomplete)
                .map(NodeResult::name)
                .toList();
        String failed = names(expectations, Verdict.FAILED);
        String open = names(expectations, Verdict.INCONCLUSIVE);
        Verdict verdict = Verdict.INCONCLUSIVE;
        String summary;
        if (end.reason().aborts()) {
            verdict = Verdict.FAILED;
            summary = "The drill was aborted: " + end.detail() + ".";
        } else if (!failed.isEmpty()) {
            verdict = Verdict.FAILED;
            summary = "Expectations not met: " + failed + ".";
        } else if (!enoughTraffic()) {
            summary = "Too little traffic to judge: " + trafficText() + ".";
        } else if (!incomplete.isEmpty()) {
            summary = "Measurements are missing from " + String.join(", ", incomplete) + ".";
        } else if (plan.depth() == DrillPlan.Depth.PROBE && times.detectMillis() == null) {
            summary = "The drill ended before health checks had taken all targets out of service.";
        } else if (!open.isEmpty()) {
            summary = "Too little traffic to judge " + open + ".";
        } else {
            verdict = Verdict.PASSED;
            summary = expectations.isEmpty() ? "The plan states no expectations." : "Every expectation held.";
        }
        return new Outcome(verdict, summary, expectations, notes);
    }

    private static String names(List<Expectation> expectations, Verdict verdict) {
        return expectations.stream()
                .filter(each -> each.verdict() == verdict)
                .map(Expectation::name)
                .collect(Collectors.joining(", "));
    }

    private boolean movesRequests() {
        return evidence.hasEndpoints() || !evidence.failedNodes().isEmpty();
    }

    /** DNS answers are timed at their source, so one query shows that the server is in use. */
    private boolean enoughTraffic() {
        RequestCounts counts = evidence.counts();
        return movesRequests() ? counts.total() >= MIN_REQUESTS : counts.dnsQueries() > 0;
    }

    private String trafficText() {
        if (!movesRequests() && plan.addressPools().isEmpty()) {
            return "no pool uses the targets";
        }
        return movesRequests()
                ? Units.count(evidence.counts().total(), "request") + " during the drill (expected: at least "
                        + MIN_REQUESTS + ")"
                : "no DNS query for a service during the drill";
    }

    private List<Expectation> expectations() {
        DrillPlan.Expect expect = plan.expect();
        List<Expectation> all = new ArrayList<>();
        if (expect.detectedWithin() != null) {
            all.add(within(
                    "detected-within", expect.detectedWithin(), Timing.of(times.detectMillis(), "not detected")));
        }
        if (expect.trafficMovedWithin() != null) {
            all.add(within("traffic-moved-within", expect.trafficMovedWithin(), moved()));
        }
        if (expect.trafficReturnedWithin() != null) {
            Duration limit = expect.trafficReturnedWithin();
            all.add(within("traffic-returned-within", limit, returned(limit)));
        }
        if (expect.failedRequests() != null) {
            long failed = evidence.counts().failed();
            all.add(new Expectation(
                    "failed-requests",
                    "at most " + expect.failedRequests(),
                    Long.toString(failed),
                    failed > expect.failedRequests() ? Verdict.FAILED : heldIfSure()));
        }
        return all;
    }

    /** A time, or the lack of one. {@code known} is false if the measurements cannot tell. */
    private record Timing(@Nullable Long millis, boolean known, String text) {
        static Timing of(@Nullable Long millis, String otherwise) {
            return new Timing(millis, true, millis == null ? otherwise : Units.time(millis));
        }

        static Timing unknown(String why) {
            return new Timing(null, false, why);
        }

        boolean exceeds(Duration limit) {
            return known && (millis == null || millis > limit.toMillis());
        }
    }

    private List<Timing> moved() {
        List<Timing> timings = new ArrayList<>();
        if (movesRequests()) {
            timings.add(
                    evidence.diverted() < MIN_DIVERTED
                            ? Timing.unknown("too little traffic for the targets")
                            : Timing.of(times.move90Millis(), "not moved"));
        }
        if (!evidence.dns().isEmpty()) {
            timings.add(dns(DnsChange::changeMillis, "unchanged"));
        }
        return timings;
    }

    private List<Timing> returned(Duration limit) {
        List<Timing> timings = new ArrayList<>();
        if (evidence.hasEndpoints()) {
            boolean restored = !Timing.of(evidence.restoredMillis(), "").exceeds(limit);
            timings.add(
                    times.returnMillis() == null && restored
                            ? Timing.unknown("too little traffic for the targets")
                            : Timing.of(times.returnMillis(), "not returned"));
        }
        if (!evidence.dns().isEmpty()) {
            timings.add(dns(DnsChange::returnMillis, "not returned"));
        }
        evidence.failedNodes().forEach(node -> timings.add(readyAgain(node)));
        return timings;
    }

    /** A node has returned when it is ready. Whether its traffic follows is up to VRRP or BGP. */
    private Timing readyAgain(FailedNode node) {
        Long millis = node.readyMillis();
        if (millis != null) {
            return new Timing(millis, true, node.name() + " ready after " + Units.time(millis));
        }
        return allNodesMeasured()
                ? Timing.of(null, node.name() + " not ready")
                : Timing.unknown(node.name() + " not seen ready");
    }

    /** The slowest policy. Its clients follow only when the old answer has expired in their resolvers. */
    private Timing dns(Function<DnsChange, @Nullable Long> answerMillis, String otherwise) {
        long slowestMillis = -1;
        String text = "";
        for (DnsChange change : evidence.dns()) {
            Long millis = answerMillis.apply(change);
            if (millis == null) {
                return Timing.of(null, "DNS answers " + otherwise);
            }
            long totalMillis = millis + change.ttlSeconds() * 1000L;
            if (totalMillis > slowestMillis) {
                slowestMillis = totalMillis;
                text = "DNS " + Units.time(totalMillis) + " (answers " + Units.time(millis) + ", TTL "
                        + change.ttlSeconds() + " s)";
            }
        }
        return new Timing(slowestMillis, true, text);
    }

    private Expectation within(String name, Duration limit, Timing timing) {
        boolean witnessed = evidence.nodes().stream().anyMatch(node -> node.state() == Coverage.COMPLETE);
        return within(name, limit, List.of(witnessed || timing.millis() != null ? timing : Timing.unknown("not seen")));
    }

    private Expectation within(String name, Duration limit, List<Timing> timings) {
        Verdict verdict;
        if (timings.stream().anyMatch(timing -> timing.exceeds(limit))) {
            verdict = Verdict.FAILED;
        } else {
            verdict = !timings.isEmpty() && timings.stream().allMatch(Timing::known)
                    ? heldIfSure()
                    : Verdict.INCONCLUSIVE;
        }
        String measured = timings.isEmpty()
                ? "the targets had no traffic"
                : timings.stream().map(Timing::text).collect(Collectors.joining("; "));
        return new Expectation(name, "at most " + Units.time(limit.toMillis()), measured, verdict);
    }

    private Verdict heldIfSure() {
        return enoughTraffic() && allNodesMeasured() ? Verdict.PASSED : Verdict.INCONCLUSIVE;
    }

    private boolean allNodesMeasured() {
        return evidence.nodes().stream().noneMatch(NodeResult::incomplete);
    }

    private List<String> notes(boolean returning) {
        List<String> notes = new ArrayList<>();
        Long restored = evidence.restoredMillis();
        if (movesRequests() && enoughTraffic() && evidence.diverted() < MIN_DIVERTED) {
            notes.add("There was too little traffic for the targets to time its move.");
        } else if (!plan.nodes().isEmpty() && enoughTraffic() && times.move90Millis() == null) {
            notes.add("The traffic did not leave the targets. Check that Keepalived, BIRD or the balancer in front"
                    + " follows /ready.");
        }
        for (FailedNode node : evidence.failedNodes()) {
            notes.add(
                    node.readyMillis() == null
                            ? "Node " + node.name() + " had not been seen ready again when this report was made."
                            : "Node " + node.name() + " is ready again. Its traffic need not return: with VRRP and no"
                                    + " preempt, the address stays where it is.");
        }
        if (!plan.addressPools().isEmpty() && evidence.dns().isEmpty() && allNodesMeasured()) {
            notes.add("No DNS policy answered with the failed address pools, so no answer had to change.");
        }
        evidence.nodes().stream()
                .filter(node -> node.state() == Coverage.UNREACHABLE)
                .forEach(node -> notes.add("Node " + node.name() + " was unreachable throughout, and is not counted."));
        if (returning && plan.nodes().size() < plan.fail().size()) {
            notes.add("Traffic was still returning when this report was made. For the time to return, run"
                    + " `millrace drill report` later.");
        } else if (evidence.hasEndpoints() && times.returnMillis() == null) {
            notes.add(
                    restored == null
                            ? "Traffic had not returned when measuring stopped."
                            : "The routing was restored " + Units.time(Math.max(0, restored))
                                    + " after the rollback, but too little traffic reached the targets to time its"
                                    + " return.");
        }
        DrillReport.CacheUse cache = evidence.counts().cache();
        if (cache != null && cache.staleOnError() > 0) {
            notes.add(Units.count(cache.staleOnError(), "request") + " got a stale response from the cache in place of"
                    + " an error. That lasts only as long as stale-if-error allows.");
        }
        if (evidence.counts().failedDuringReturn() > 0) {
            notes.add(Units.count(evidence.counts().failedDuringReturn(), "request") + " failed after the rollback.");
        }
        return notes;
    }
}

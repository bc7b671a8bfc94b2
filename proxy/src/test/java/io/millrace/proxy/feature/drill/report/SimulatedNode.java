package io.millrace.proxy.feature.drill.report;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.feature.capacity.DrillTarget;
import io.millrace.proxy.feature.drill.Drill;
import io.millrace.proxy.feature.drill.DrillEnd;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/** Makes the recording of a node whose pool has a primary zone a, which the drill fails, and a backup zone b. */
final class SimulatedNode {
    static final Instant START = Instant.parse("2030-01-02T03:04:05Z");
    static final DrillEnd EXPIRED = new DrillEnd(DrillEnd.Reason.EXPIRED, "its time is up", "drill", "n1", START);

    private static final Series ZONE_A = new Series(Series.Kind.ZONE, "", "a", true);
    private static final Series ZONE_B = new Series(Series.Kind.ZONE, "", "b", false);
    private static final Series WEB_A = new Series(Series.Kind.POOL_ZONE, "web", "a", true);
    private static final Series WEB_B = new Series(Series.Kind.POOL_ZONE, "web", "b", false);

    String name = "n1";
    long startWallMillis = START.toEpochMilli();
    boolean resumed;
    int ratePerSecond = 400;
    double share = 1;
    long leaveMillis;
    long endMillis = 10_000;
    long backMillis = 12_000;
    long lastMillis = 14_000;
    int failures;
    long seed = 1;
    List<DnsChange> dns = List.of();
    boolean hasEndpoints = true;
    DrillReport.CacheUse cache;
    List<DrillReport.FailedNode> failedNodes = List.of();
    /** The node receives requests only between these instants. */
    long servesFromMillis = Long.MIN_VALUE;

    long servesUntilMillis = Long.MAX_VALUE;

    static Drill drill(String planName, DrillPlan.Expect expect) {
        return drill(planName, new DrillTarget.Zone(null, "a"), expect);
    }

    static Drill drill(String planName, DrillTarget target, DrillPlan.Expect expect) {
        DrillPlan plan =
                new DrillPlan(planName, List.of(target), DrillPlan.Depth.PROBE, Duration.ofSeconds(10), null, expect);
        return new Drill("20300102-030405-abcdef", plan, false, false, "n1", new Origin("ann", "::1", planName, START));
    }

    static DrillReport report(Drill drill, DrillEnd end, Map<String, Confirmation> peers, SimulatedNode... nodes) {
        Totals totals = new Totals(Stream.of(nodes)
                .map(node -> new Totals.Part(node.recording(), node.startWallMillis - START.toEpochMilli()))
                .toList());
        return new ReportBuilder(drill, end, totals).build(peers, null, true, false);
    }

    /** Requests arrive at random and choose their zone at random. Samples are thinned as a recorder thins them. */
    Recording recording() {
        Random random = new Random(seed);
        long[] counts = new long[Timeline.FIRST_SERIES + 4];
        List<Timeline.Sample> samples = new ArrayList<>();
        double next = -3_000;
        for (long millis = -3_000; millis <= lastMillis; millis += Recorder.INTERVAL_MILLIS) {
            for (; ratePerSecond > 0 && next < (double) millis; next += 2_000 * random.nextDouble() / ratePerSecond) {
                if (next < (double) servesFromMillis || next >= (double) servesUntilMillis) {
                    continue;
                }
                boolean toTarget =
                        (next < (double) leaveMillis || next >= (double) backMillis) && random.nextDouble() < share;
                counts[Timeline.REQUESTS]++;
                counts[Timeline.EXPECTED] += Math.round(share * Timeline.SCALE);
                counts[Timeline.AT_TARGETS] += toTarget ? 1 : 0;
                counts[Timeline.FIRST_SERIES + (toTarget ? 0 : 1)]++;
                counts[Timeline.FIRST_SERIES + (toTarget ? 2 : 3)]++;
            }
            counts[Timeline.FAILED] = millis >= 1_000 ? failures : 0;
            samples.add(new Timeline.Sample(millis, counts.clone()));
            if (samples.size() == TimelineWriter.MAX_SAMPLES) {
                samples = new ArrayList<>(
                        TimelineWriter.thinned(recording(samples, millis)).samples());
            }
        }
        return recording(samples, lastMillis);
    }

    private Recording recording(List<Timeline.Sample> samples, long nowMillis) {
        return new Recording(
                "20300102-030405-abcdef",
                name,
                startWallMillis,
                resumed,
                hasEndpoints,
                leaveMillis <= Math.min(nowMillis, endMillis) ? leaveMillis : null,
                endMillis <= nowMillis ? endMillis : null,
                backMillis <= nowMillis ? backMillis : null,
                backMillis <= nowMillis,
                List.of(ZONE_A, ZONE_B, WEB_A, WEB_B),
                new Timeline(samples),
                dns,
                List.of(),
                Map.of(),
                List.of(),
                failedNodes,
                cache);
    }
}

package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.DemandMessage.Sample;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Turns one load sample per second into the {@link Demand} of a node or of its whole cluster.
 *
 * <p>A pool's peak is that of the sum over all nodes, averaged over {@value #WINDOW} samples. A sum of each node's own
 * peak would count traffic twice when it moves from one node to another.
 *
 * <p>Threading: any thread. Time: an argument. Limits: {@value #MAX_REPORTS} reports of balancers.
 */
@NullMarked
public final class DemandTracker {
    public static final int MAX_REPORTS = 2_000;
    private static final int WINDOW = 5;
    private static final String POOL = "pool ";
    private static final String ADDRESS_POOL = "address pool ";

    /** A peer's next sample may be late by one of ours. After that, its traffic has probably gone to other nodes. */
    private static final int MAX_USES_OF_SAMPLE = 2;

    /** After a failback, clients follow the old answer for its TTL, and the reports lag by some seconds more. */
    private static final int SETTLE_SECONDS = 15;

    /** Halves the weight of a sample in about 10 minutes. */
    private static final double ZONE_DECAY = 0.999;

    private record Reporter(String addressPool, String balancer) {}

    private record Report(Workload load, long untilNanos) {}

    /** A balancer's report as it passes to a successor. */
    record SavedReport(String addressPool, String balancer, Workload load, long untilNanos) {}

    /** What passes to the successor in an upgrade. {@code peaks} is the result of {@link #stored} in Base64. */
    record SavedDemand(
            String peaks,
            List<SavedReport> reports,
            Map<String, Workload> reported,
            Map<String, Long> unsettledUntilNanos,
            Map<String, Map<String, Double>> trafficByZone) {}

    private record Seen(long sequence, int uses) {}

    private final Peaks peaks = new Peaks();
    private final Deque<Map<String, Workload>> window = new ArrayDeque<>();
    private final Map<String, Map<String, Double>> trafficByZone = new HashMap<>();
    private final Map<Reporter, Report> reports = new HashMap<>();
    private final Map<String, Long> unsettledUntilNanos = new HashMap<>();
    private Map<String, Seen> peers = Map.of();
    private Map<String, Workload> reported = Map.of();
    private DemandMessage own = new DemandMessage(0, "", 0, List.of(), List.of());
    private long resetMillis;

    /**
     * One second of this node.
     *
     * @param zone empty for none
     * @param loads by pool, without the idle ones
     * @param preferLocal the pools for which the zone of a node matters
     * @param answersDns whether it has a traffic manager. Other nodes see no failovers, so they cannot tell an address
     *     pool's own peak
     * @param peers the latest {@link #message} of each other node
     */
    public record Tick(
            String zone,
            Map<String, Workload> loads,
            Set<String> preferLocal,
            boolean answersDns,
            Map<String, ByteBuffer> peers,
            long nowMillis,
            long nowNanos) {}

    /** Takes a balancer's report of its present load, in place of its last. Returns false if the table is full. */
    public synchronized boolean report(String addressPool, String balancer, Workload load, long untilNanos) {
        Reporter reporter = new Reporter(addressPool, balancer);
        if (reports.size() >= MAX_REPORTS && !reports.containsKey(reporter)) {
            return false;
        }
        reports.put(reporter, new Report(load, untilNanos));
        return true;
    }

    /**
     * Notes the address pools that carry failed-over traffic, each with the TTL in seconds. What they report does not
     * count as their own peak, or the traffic would be counted at both pools for a day.
     */
    public synchronized void receivingFailover(Map<String, Integer> ttls, long nowNanos) {
        ttls.forEach((pool, ttl) ->
                unsettledUntilNanos.put(pool, nowNanos + TimeUnit.SECONDS.toNanos((long) ttl + SETTLE_SECONDS)));
    }

    public synchronized void onTick(Tick tick) {
        reports.values().removeIf(report -> tick.nowNanos() - report.untilNanos() >= 0);
        unsettledUntilNanos.values().removeIf(untilNanos -> tick.nowNanos() - untilNanos >= 0);
        List<Sample> samples = new ArrayList<>();
        tick.loads().forEach((pool, load) -> samples.add(new Sample(pool, "", load)));
        reports.forEach((from, report) -> samples.add(new Sample(from.addressPool(), from.balancer(), report.load())));
        own = new DemandMessage(samples.isEmpty() ? 0 : tick.nowNanos(), tick.zone(), resetMillis, samples, List.of());
        List<DemandMessage> current = new ArrayList<>(List.of(own));
        current.addAll(readPeers(tick));
        addPools(current, tick);
        if (tick.answersDns()) {
            addAddressPools(current, tick.nowMillis());
        }
        peaks.expire(tick.nowMillis());
    }

    /** Merges the peaks of the peers, and returns the messages whose samples are fresh. */
    private List<DemandMessage> readPeers(Tick tick) {
        List<DemandMessage> fresh = new ArrayList<>();
        Map<String, Seen> seen = new HashMap<>();
        tick.peers().forEach((node, buffer) -> {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.duplicate().get(bytes);
            DemandMessage message = DemandMessage.decode(bytes);
            if (message != null) {
                mergePeaks(message, tick.nowMillis());
                Seen before = peers.get(node);
                boolean repeated = before != null && before.sequence() == message.sequence();
                int uses = before != null && repeated ? Math.min(before.uses(), MAX_USES_OF_SAMPLE) + 1 : 1;
                seen.put(node, new Seen(message.sequence(), uses));
                if (uses <= MAX_USES_OF_SAMPLE) {
                    fresh.add(message);
                }
            }
        });
        peers = seen;
        return fresh;
    }

    private void mergePeaks(DemandMessage message, long nowMillis) {
        if (message.resetMillis() > resetMillis) {
            reset(message.resetMillis());
        }
        if (message.resetMillis() == resetMillis) {
            message.peaks().forEach(peak -> peaks.merge(peak, nowMillis));
        }
    }

    private void addPools(List<DemandMessage> messages, Tick tick) {
        trafficByZone.keySet().retainAll(tick.preferLocal());
        Map<String, Workload> sums = new HashMap<>();
        for (DemandMessage message : messages) {
            for (Sample sample : message.samples()) {
                if (sample.balancer().isEmpty()) {
                    sums.merge(sample.name(), sample.load(), Workload::plus);
                    addZone(sample, message.zone(), tick.preferLocal());
                }
            }
        }
        for (String pool : sums.keySet()) {
            Map<String, Double> zones = trafficByZone.get(pool);
            if (zones != null) {
                zones.replaceAll((zone, amount) -> amount * ZONE_DECAY);
                zones.values().removeIf(amount -> amount < 0.01);
            }
        }
        window.addLast(sums);
        if (window.size() > WINDOW) {
            window.removeFirst();
        }
        Map<String, Workload> totals = new HashMap<>();
        window.forEach(second -> second.forEach((pool, load) -> totals.merge(pool, load, Workload::plus)));
        totals.forEach((pool, total) -> peaks.record(POOL + pool, total.times(1.0 / WINDOW), tick.nowMillis()));
    }

    private void addZone(Sample sample, String zone, Set<String> preferLocal) {
        if (preferLocal.contains(sample.name())) {
            double amount = sample.load().amountOrZero(Workload.Measure.REQUESTS)
                    + sample.load().amountOrZero(Workload.Measure.CONNECTIONS);
            trafficByZone
                    .computeIfAbsent(sample.name(), pool -> new HashMap<>())
                    .merge(zone, amount, Double::sum);
        }
    }

    /** A balancer may report to several nodes, and counts once. */
    private void addAddressPools(List<DemandMessage> messages, long nowMillis) {
        Map<Reporter, Workload> distinct = new HashMap<>();
        messages.stream()
                .flatMap(message -> message.samples().stream())
                .filter(sample -> !sample.balancer().isEmpty())
                .forEach(sample -> distinct.putIfAbsent(new Reporter(sample.name(), sample.balancer()), sample.load()));
        Map<String, Workload> sums = new HashMap<>();
        distinct.forEach((reporter, load) -> sums.merge(reporter.addressPool(), load, Workload::plus));
        reported = sums;
        sums.forEach((pool, load) -> {
            if (!unsettledUntilNanos.containsKey(pool)) {
                peaks.record(ADDRESS_POOL + pool, load, nowMillis);
            }
        });
    }

    /** Forgets all peaks, here and on the nodes that read the next {@link #message}. */
    public synchronized void reset(long nowMillis) {
        resetMillis = Math.max(resetMillis + 1, nowMillis);
        peaks.clear();
        window.clear();
    }

    synchronized long resetMillis() {
        return resetMillis;
    }

    /** What the other nodes need to know after the last tick. */
    public synchronized byte[] message(int maxBytes) {
        return new DemandMessage(own.sequence(), own.zone(), resetMillis, own.samples(), peaks.highest())
                .encode(maxBytes);
    }

    /** Grows whenever {@link #stored} changes. */
    synchronized long changes() {
        return peaks.changes();
    }

    synchronized byte[] stored(int maxBytes) {
        return new DemandMessage(0, "", resetMillis, List.of(), peaks.all()).encode(maxBytes);
    }

    /** Takes the result of {@link #stored}. Returns false if it is damaged. */
    synchronized boolean restore(byte[] stored, long nowMillis) {
        DemandMessage message = DemandMessage.decode(stored);
        if (message != null) {
            mergePeaks(message, nowMillis);
        }
        return message != null;
    }

    synchronized SavedDemand save(int maxPeakBytes) {
        List<SavedReport> saved = new ArrayList<>();
        reports.forEach((from, report) ->
                saved.add(new SavedReport(from.addressPool(), from.balancer(), report.load(), report.untilNanos())));
        Map<String, Map<String, Double>> zones = new HashMap<>();
        trafficByZone.forEach((pool, amounts) -> zones.put(pool, Map.copyOf(amounts)));
        return new SavedDemand(
                Base64.getEncoder().encodeToString(stored(maxPeakBytes)),
                saved,
                reported,
                Map.copyOf(unsettledUntilNanos),
                zones);
    }

    /** Adds what a predecessor has saved, before the first tick. Of two reports of a balancer, the later one counts. */
    synchronized void inherit(SavedDemand saved, long nowMillis) {
        restore(Base64.getDecoder().decode(saved.peaks()), nowMillis);
        for (SavedReport each : saved.reports()) {
            Report known = reports.get(new Reporter(each.addressPool(), each.balancer()));
            if (known == null || each.untilNanos() - known.untilNanos() > 0) {
                report(each.addressPool(), each.balancer(), each.load(), each.untilNanos());
            }
        }
        reported = saved.reported();
        unsettledUntilNanos.putAll(saved.unsettledUntilNanos());
        trafficByZone.putAll(saved.trafficByZone());
    }

    /** How many nodes the demand covers, including this one. */
    public synchronized int nodes() {
        return 1 + peers.size();
    }

    /** Of a declared and a reported demand of an address pool, the higher counts. */
    public synchronized Demand demand(Map<String, Workload> declared) {
        Map<String, Workload> addressPools = peaks.byName(ADDRESS_POOL);
        declared.forEach((pool, demand) -> addressPools.merge(pool, demand, Workload::max));
        Map<String, Map<String, Double>> nodeZones = new HashMap<>();
        trafficByZone.forEach((pool, zones) -> {
            double total =
                    zones.values().stream().mapToDouble(Double::doubleValue).sum();
            Map<String, Double> parts = new TreeMap<>(zones);
            parts.replaceAll((zone, amount) -> amount / total);
            nodeZones.put(pool, parts);
        });
        return new Demand(peaks.byName(POOL), nodeZones, addressPools, reported);
    }
}

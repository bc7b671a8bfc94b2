package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.stats.tally.Tally;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The highest connection count and bandwidth of each zone, and the highest
 * reported load of each address pool, read once a second. Not thread-safe.
 */
@NullMarked
final class LoadPeaks {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_ADDRESS_POOLS = 100;

    /** The peaks of one zone. The bandwidth is in bits per second, in the busier direction. */
    record Peak(String pool, String zone, double connections, double bandwidth) {}

    private record Zone(String pool, String name) {}

    private record Reading(long connections, long bytesIn, long bytesOut) {
        static Reading of(Endpoint endpoint) {
            Tally tally = endpoint.tally();
            return new Reading(endpoint.inFlight(), tally.bytesIn(), tally.bytesOut());
        }

        Reading plus(Reading other) {
            return new Reading(connections + other.connections, bytesIn + other.bytesIn, bytesOut + other.bytesOut);
        }
    }

    private final Map<Zone, Peak> peaks = new LinkedHashMap<>();
    private final Map<String, Workload> addressPools = new HashMap<>();
    private Map<Zone, Reading> last = Map.of();
    private long lastNanos;
    private boolean started;

    void restore(Recording recording) {
        recording.peaks().forEach(peak -> peaks.put(new Zone(peak.pool(), peak.zone()), peak));
        addressPools.putAll(recording.addressPoolPeaks());
    }

    void update(Counters counters, TrafficSource source) {
        if (started && counters.nanos() - lastNanos < INTERVAL_NANOS) {
            return;
        }
        started = true;
        source.reportedLoads().forEach((pool, load) -> {
            if (addressPools.containsKey(pool) || addressPools.size() < MAX_ADDRESS_POOLS) {
                addressPools.merge(pool, load, Workload::max);
            }
        });
        source.flushTallies();
        Map<Zone, Reading> now = new LinkedHashMap<>();
        counters.pools()
                .forEach((name, counted) -> counted.pool.endpoints().stream()
                        .distinct()
                        .forEach(endpoint -> now.merge(
                                new Zone(name, endpoint.identity().zone()), Reading.of(endpoint), Reading::plus)));
        double seconds = (double) (counters.nanos() - lastNanos) / 1e9;
        now.forEach((zone, reading) -> {
            Reading before = last.getOrDefault(zone, reading);
            long bytes = Math.max(reading.bytesIn - before.bytesIn, reading.bytesOut - before.bytesOut);
            raise(zone, (double) reading.connections, bytes > 0 ? 8.0 * (double) bytes / seconds : 0);
        });
        last = now;
        lastNanos = counters.nanos();
    }

    private void raise(Zone zone, double connections, double bandwidth) {
        Peak known = peaks.get(zone);
        if (known != null) {
            peaks.put(
                    zone,
                    new Peak(
                            zone.pool,
                            zone.name,
                            Math.max(connections, known.connections),
                            Math.max(bandwidth, known.bandwidth)));
        } else if (peaks.size() < Series.Kind.POOL_ZONE.limit) {
            peaks.put(zone, new Peak(zone.pool, zone.name, connections, bandwidth));
        }
    }

    Map<String, Workload> addressPools() {
        return Map.copyOf(addressPools);
    }

    List<Peak> zones() {
        return List.copyOf(peaks.values());
    }
}

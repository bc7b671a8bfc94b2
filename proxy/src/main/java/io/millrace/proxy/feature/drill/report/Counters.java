package io.millrace.proxy.feature.drill.report;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCounters;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.http.Failure;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The traffic counters of a node at one instant. Reading them takes no lock.
 *
 * @param dnsAnswers by address pool
 */
@NullMarked
record Counters(long nanos, Map<String, OfPool> pools, Map<String, Long> dnsAnswers) {
    /** The outcomes that a drill reports as failed. Covered requests have moved to the cache, and refusals are not its doing. */
    private static final Set<Outcome> FAILED = Set.of(Outcome.FAILED, Outcome.ABANDONED, Outcome.SHED);

    /** Causes that end a request before an endpoint has it. Requests that found no endpoint have their own counter. */
    private static final List<Cause> UNASSIGNED = List.of(
            Failure.QUEUE_FULL.cause(), Failure.QUEUE_TIMEOUT.cause(), Failure.OVERLOADED.cause(), Cause.QUEUED);

    static Counters read(TrafficSource source, Predicate<Pool> wanted) {
        return of(NanoClock.now(), source.pools().stream().filter(wanted).map(OfPool::new), dnsAnswers(source));
    }

    static Counters of(long nanos, Stream<OfPool> pools, Map<String, Long> dnsAnswers) {
        Map<String, OfPool> byName = new LinkedHashMap<>();
        pools.forEachOrdered(each -> byName.put(each.pool.name(), each));
        return new Counters(nanos, byName, dnsAnswers);
    }

    static Map<String, Long> dnsAnswers(TrafficSource source) {
        TrafficManager dns = source.dns();
        return dns == null ? Map.of() : dns.answersByPool();
    }

    /** The links of these pools. */
    Stream<Link> links() {
        return pools.values().stream()
                .flatMap(counted -> counted.pool.endpoints().stream())
                .map(Endpoint::linksOrNull)
                .filter(Objects::nonNull)
                .flatMap(PoolTargets::all)
                .distinct();
    }

    /** One link to one endpoint. */
    record Hop(Endpoint endpoint, String link) {}

    /** The counters of one pool. */
    static final class OfPool {
        final Pool pool;
        /** The same object for as long as the routing does not change. */
        final Object routing;

        final long failed;
        final long retried;
        final DrillReport.CacheUse cache;
        /** Requests that never got an endpoint, less the extra attempts of those that got several. */
        final long unassigned;

        private final Map<Hop, Long> byLink = new HashMap<>();
        private final long[] assigned;
        private final long ended;

        OfPool(Pool pool) {
            PoolCounters counters = pool.counters();
            OutcomeSnapshot outcomes = counters.outcomes().snapshot();
            long unavailable = counters.unavailable().sum();
            long replays = counters.replays().sum();
            this.pool = pool;
            ended = outcomes.total();
            routing = pool.routing();
            failed = outcomes.count(FAILED);
            retried = replays + counters.connectFailovers().sum();
            cache = new DrillReport.CacheUse(counters.cacheServed().sum(), outcomes.count(Outcome.COVERED));
            unassigned =
                    unavailable + UNASSIGNED.stream().mapToLong(outcomes::count).sum() - replays;
            assigned = new long[pool.endpoints().size()];
            for (int place = 0; place < assigned.length; place++) {
                Endpoint endpoint = pool.endpoints().get(place);
                EndpointLinks links = endpoint.linksOrNull();
                // An endpoint that is listed twice counts at its first place.
                if (pool.placeOf(endpoint) == place) {
                    assigned[place] = endpoint.exchanges().sum();
                    if (links != null) {
                        links.forEachRequestCount((link, count) -> byLink.put(new Hop(endpoint, link.name()), count));
                    }
                }
            }
        }

        @SuppressWarnings("ReferenceEquality")
        boolean isCurrent(Pool now) {
            boolean same = pool.equals(now)
                    && routing == now.routing()
                    && ended == now.counters().outcomes().total();
            for (int place = 0; same && place < assigned.length; place++) {
                same = assigned[place] == now.endpoints().get(place).exchanges().sum();
            }
            return same
                    && byLink.isEmpty()
                    && cache.served() == now.counters().cacheServed().sum();
        }

        /** For each link to each endpoint, the requests that it carried since an earlier reading. */
        Map<Hop, Long> byLinkSince(OfPool earlier) {
            Map<Hop, Long> since = new HashMap<>();
            byLink.forEach((hop, count) -> since.put(hop, Math.max(0, count - earlier.byLink.getOrDefault(hop, 0L))));
            return since;
        }

        /** For each endpoint, the requests that it got since an earlier reading, which may be of a replaced pool. */
        long[] assignedSince(OfPool earlier) {
            long[] since = new long[assigned.length];
            if (earlier.pool.equals(pool)) {
                Arrays.setAll(since, i -> assigned[i] - earlier.assigned[i]);
                return since;
            }
            Map<Endpoint, Long> before = new HashMap<>();
            for (int i = 0; i < earlier.assigned.length; i++) {
                before.putIfAbsent(earlier.pool.endpoints().get(i), earlier.assigned[i]);
            }
            Arrays.setAll(
                    since,
                    i -> Math.max(
                            0,
                            assigned[i] - before.getOrDefault(pool.endpoints().get(i), 0L)));
            return since;
        }
    }
}

package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.control.client.Harmless;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The endpoints that one pool uses, and the decision whether a newer report replaces them.
 *
 * <p>Threading: any thread. Time: monotonic nanoseconds, as arguments.
 */
@NullMarked
final class DiscoveredSet {
    private static final Logger LOG = LoggerFactory.getLogger(DiscoveredSet.class);
    private static final int MAX_NAMED = 5;
    private static final int MAX_PROBLEM_LENGTH = 600;

    /** How long the report of a source that has come back must stand before it replaces endpoints that work. */
    private static final long PROBATION_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Each other report extends the probation, up to this, because a busy service never stands still. */
    private static final long LONGEST_PROBATION_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final String pool;
    private final DiscoveryConfig.PoolDiscovery settings;
    private final CountDownLatch heard = new CountDownLatch(1);
    private List<Instance> endpoints;
    private @Nullable FilledPool filled;
    private long confirmedNanos;
    private @Nullable Report reported;
    private long reportedNanos;

    /** Since {@link #endpoints} last followed a report: the addresses that have begun to shut down, or have left and failed. */
    private final Set<InetSocketAddress> shuttingDown = new HashSet<>();

    /** Whether {@link #endpoints} follow from {@link #reported}. */
    private boolean current;

    /** Whether the pool has had to do without its source since the last report. */
    private boolean missed;

    private long returnedNanos;
    private long changedNanos;
    private boolean fromSource;
    private boolean held;
    private @Nullable String refusal;
    private @Nullable String failure;

    /** @param initial what the pool uses until its source reports */
    DiscoveredSet(String pool, DiscoveryConfig.PoolDiscovery settings, List<Instance> initial, long nowNanos) {
        this.pool = pool;
        this.settings = settings;
        this.endpoints = initial;
        this.confirmedNanos = nowNanos;
        this.returnedNanos = nowNanos - LONGEST_PROBATION_NANOS;
    }

    String pool() {
        return pool;
    }

    /** Whether a pool with these settings can go on with this object and its source. */
    boolean suits(DiscoveryConfig.PoolDiscovery other) {
        return settings.source().equals(other.source()) && settings.staleAfter().equals(other.staleAfter());
    }

    String source() {
        return settings.source().describe();
    }

    String identity() {
        return settings.source().identity();
    }

    synchronized List<Instance> endpoints() {
        return endpoints;
    }

    /** The configured pool with its endpoints. */
    synchronized PoolConfig addTo(PoolConfig written, DiscoveryConfig.PoolDiscovery latest) {
        if (filled == null || !filled.isOf(written, latest)) {
            filled = new FilledPool(written, latest.zones(), latest.via());
        }
        return filled.with(endpoints);
    }

    /** Whether its endpoints are from its own source, and not stored or left from another one. */
    synchronized boolean fromSource() {
        return fromSource;
    }

    /** Takes a report of the source. Returns whether {@link #settle} has something to do. */
    synchronized boolean onReport(List<Instance> instances, long nowNanos) {
        boolean recovered = failure != null;
        if (recovered) {
            LOG.info("discovery of pool {}: {} works again", pool, source());
        }
        boolean same = reported != null && instances.equals(reported.instances());
        if (reported == null) {
            reported = new Report();
        }
        if (!same) {
            noteShutdowns(reported.replace(instances));
        }
        returnedNanos = missed && settings.source().mayReplay() ? nowNanos : returnedNanos;
        changedNanos = missed || !same ? nowNanos : changedNanos;
        missed = false;
        current &= same;
        reportedNanos = nowNanos;
        confirmedNanos = current ? nowNanos : confirmedNanos;
        failure = null;
        heard.countDown();
        return !current || recovered;
    }

    private void noteShutdowns(List<Instance> instances) {
        instances.stream()
                .filter(each -> each.state().shuttingDown())
                .forEach(each -> shuttingDown.add(each.address()));
        if (!shuttingDown.isEmpty()) {
            instances.stream()
                    .filter(each -> !each.state().shuttingDown())
                    .forEach(each -> shuttingDown.remove(each.address()));
        }
    }

    /** While the source reports no ready endpoint, notes those that have failed, so that {@link #settle} does not keep them. */
    synchronized void noteFailed(Supplier<Set<InetSocketAddress>> failed) {
        if (!current && failure == null && reported != null && EndpointSets.isEmpty(reported.instances())) {
            Set<InetSocketAddress> left = new HashSet<>(failed.get());
            left.retainAll(EndpointSets.addresses(endpoints));
            left.removeAll(EndpointSets.addresses(reported.instances()));
            shuttingDown.addAll(left);
        }
    }

    synchronized void onFailure(String why) {
        String text = Harmless.line(why.substring(0, Math.min(why.length(), MAX_PROBLEM_LENGTH)));
        if (!text.equals(failure)) {
            LOG.warn("discovery of pool {}: {}; it keeps its {} endpoints", pool, text, endpoints.size());
        }
        failure = text;
        missed = true;
        heard.countDown();
    }

    /** The next report is treated like the first after a failure. */
    synchronized void onRestart() {
        missed = true;
    }

    /** Whether the source has just come back, so that its last report may be an old one. */
    synchronized boolean onProbation(long nowNanos) {
        return nowNanos - returnedNanos < LONGEST_PROBATION_NANOS && nowNanos - changedNanos < PROBATION_NANOS;
    }

    /** Waits for the first report or failure. */
    boolean awaitSource(long timeoutNanos) throws InterruptedException {
        return heard.await(timeoutNanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Takes over the last report, unless it is too large, or endpoints that work would give way to an empty or possibly old set.
     *
     * @param room how many endpoints the node has room for in this pool
     * @param stillServe whether one of these endpoints passes its check
     * @return how many endpoints were added, removed or changed
     */
    synchronized int settle(int room, Predicate<List<Instance>> stillServe, long nowNanos) {
        missed |= reported == null;
        if (current || reported == null) {
            return 0;
        }
        List<Instance> next = settings.source() instanceof SourceConfig.OfFile
                ? EndpointSets.next(endpoints, reported.instances(), false)
                : reported.sortedSetAfter(endpoints);
        if (settings.source() instanceof SourceConfig.OfSrv) {
            next = EndpointSets.keepTiers(endpoints, next);
        }
        String tooLarge = tooLarge(next, reported.zoneCount(), room);
        String doubt = doubt(next, nowNanos);
        List<Instance> kept = tooLarge == null && doubt == null ? endpoints : withoutTerminated(next);
        held = tooLarge == null && doubt != null && !EndpointSets.isEmpty(kept) && stillServe.test(kept);
        String why = held ? doubt : tooLarge;
        if (why != null && !why.equals(refusal)) {
            LOG.warn("discovery of pool {}: {}; it keeps its {} endpoints", pool, why, kept.size());
        }
        refusal = why;
        if (why != null) {
            shuttingDown.retainAll(EndpointSets.addresses(kept));
            return replaceWith(kept);
        }
        shuttingDown.clear();
        current = true;
        fromSource = true;
        confirmedNanos = reportedNanos;
        return replaceWith(next);
    }

    /** An endpoint that has shut down or failed, and has left, is never kept: any other server may get its address. */
    private List<Instance> withoutTerminated(List<Instance> next) {
        Set<InetSocketAddress> present = EndpointSets.addresses(next);
        return endpoints.stream()
                .filter(each -> present.contains(each.address())
                        || !(each.state().shuttingDown() || shuttingDown.contains(each.address())))
                .toList();
    }

    private int replaceWith(List<Instance> next) {
        if (next.equals(endpoints)) {
            return 0;
        }
        int changes = logChanges(next);
        endpoints = next;
        return changes;
    }

    private @Nullable String doubt(List<Instance> next, long nowNanos) {
        if (EndpointSets.isEmpty(next)) {
            return "the source reports no ready endpoint, but the known ones still work";
        }
        // A report does not stand while its source fails.
        boolean unconfirmed =
                onProbation(nowNanos) || (failure != null && settings.source().mayReplay());
        return unconfirmed && !next.equals(endpoints)
                ? "the source has just come back, and may still report an old set"
                : null;
    }

    private @Nullable String tooLarge(List<Instance> next, int reportedZones, int room) {
        if (next.size() > EndpointSource.MAX_ENDPOINTS) {
            return EndpointSource.TOO_MANY;
        }
        if (next.size() > Math.max(room, endpoints.size())) {
            return next.size() + " endpoints (expected: at most " + ConfigSpec.MAX_ENDPOINTS + " in all pools)";
        }
        long zones = reportedZones <= PoolSpec.MAX_ZONES
                ? reportedZones
                : next.stream().map(Instance::zone).distinct().count();
        return zones > PoolSpec.MAX_ZONES ? zones + " zones (expected: at most " + PoolSpec.MAX_ZONES + ")" : null;
    }

    /** Returns their number, which is at least 1: a new order is a change too. */
    private int logChanges(List<Instance> next) {
        Map<InetSocketAddress, Instance> removed = new HashMap<>();
        ListDiff diff = ListDiff.of(endpoints, next);
        diff.removed(endpoints).forEach(each -> removed.put(each.address(), each));
        List<Instance> added = new ArrayList<>();
        List<Instance> changed = new ArrayList<>();
        for (Instance each : diff.added(next)) {
            Instance before = removed.remove(each.address());
            if (!each.equals(before)) {
                (before == null ? added : changed).add(each);
            }
        }
        LOG.info(
                "discovery of pool {}: {} endpoints{}{}{}",
                pool,
                next.size(),
                named("added", added),
                named("changed", changed),
                named("removed", removed.values()));
        return Math.max(1, added.size() + changed.size() + removed.size());
    }

    private static String named(String what, Collection<Instance> some) {
        String more = some.size() > MAX_NAMED ? " and " + (some.size() - MAX_NAMED) + " more" : "";
        return some.isEmpty()
                ? ""
                : some.stream()
                        .limit(MAX_NAMED)
                        .map(each -> Instance.text(each.address()))
                        .collect(Collectors.joining(", ", "; " + what + " ", more));
    }

    synchronized DiscoveryStatus status(long nowNanos) {
        String problem = failure == null ? refusal : failure;
        String state =
                failure == null && held ? "held" : problem != null ? "failing" : reported == null ? "waiting" : "ok";
        long ageNanos = Math.max(0, nowNanos - confirmedNanos);
        return new DiscoveryStatus(
                pool,
                source(),
                state,
                ageNanos > settings.staleAfter().toNanos(),
                endpoints.size(),
                TimeUnit.NANOSECONDS.toMillis(ageNanos),
                problem);
    }
}

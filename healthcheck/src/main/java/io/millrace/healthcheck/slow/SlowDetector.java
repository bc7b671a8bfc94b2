package io.millrace.healthcheck.slow;

import io.millrace.healthcheck.outlier.Decision;
import io.millrace.healthcheck.outlier.OngoingEjection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Ejects the endpoints of one pool that stay slow while others are not, and returns them when trials are quick again.
 *
 * <p>Threading: the health loop.
 * <br>Limits: about {@value #SAMPLES_PER_TICK} sampled requests in a tick, and {@value #MAX_COMPARISONS} comparisons of
 * single endpoints at a time.
 */
@NullMarked
public final class SlowDetector {

    private static final String REASON = "slow: ";
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(240);
    private static final int SAMPLES_PER_TICK = 128;
    private static final int SAMPLES_PER_ENDPOINT = 4;
    private static final int MAX_COMPARISONS = 8;

    /** A failed series of trials pauses its zone for this long, and for {@value #SAMPLES_PER_SERIES} requests. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int SAMPLES_PER_SERIES = 50;
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Each relapse within {@link #MEMORY_NANOS} delays the first trial by this much more. */
    private static final long RELAPSE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** An endpoint of the pool. */
    public record Member(String name, String zone, int tier) {}

    /** The pool's other health decisions. Members are given by their index. */
    public interface Pool {
        /** Whether a member could take new traffic if it were not slow. */
        boolean usable(int member);

        void onEjected(int member, String reason, long sinceNanos, long nowNanos);

        void onReturned(int member, String reason, long nowNanos);
    }

    private static final class Zone {
        final List<History> members = new ArrayList<>();
        final Comparison comparison;
        long failedNanos;

        Zone(long nowNanos) {
            comparison = new Comparison(nowNanos);
            failedNanos = nowNanos;
        }
    }

    private final Pool pool;
    private final Map<String, Zone> zones = new LinkedHashMap<>();
    private final Map<History, Comparison> comparisons = new HashMap<>();
    private List<History> members = List.of();
    private @Nullable PoolSampler sampler;
    private boolean ejects;
    private long tickedNanos;
    private long ticks;
    private long meanPauseNanos;

    /** Whether the pool has shed a request since the previous tick. */
    private boolean sheds;

    public SlowDetector(Pool pool, long nowNanos) {
        this.pool = pool;
        this.tickedNanos = nowNanos - TICK_NANOS;
    }

    /**
     * Takes over a configuration. What it knows of the members that stay is kept.
     *
     * @param next null to stop
     * @param ejecting false if it is only to recognize busy members
     */
    public void apply(@Nullable PoolSampler next, List<Member> planned, boolean ejecting, long nowNanos) {
        Map<EndpointSampler, History> known = new HashMap<>();
        members.forEach(member -> known.put(member.sampler, member));
        if (sampler != null) {
            sampler.trials = List.of();
            sampler.untestedSlowZones = List.of();
        }
        sampler = next;
        ejects = ejecting;
        members = new ArrayList<>();
        zones.values().forEach(zone -> zone.members.clear());
        for (int index = 0; next != null && index < planned.size(); index++) {
            History member = known.computeIfAbsent(next.members.get(index), added -> new History(added, nowNanos));
            member.index = index;
            member.name = planned.get(index).name();
            member.zone = planned.get(index).zone();
            member.tier = planned.get(index).tier();
            member.probation = ejecting ? member.probation : null;
            members.add(member);
            zones.computeIfAbsent(member.zone, name -> new Zone(nowNanos))
                    .members
                    .add(member);
        }
        zones.values().removeIf(zone -> zone.members.isEmpty());
        comparisons.keySet().retainAll(new HashSet<>(members));
    }

    public boolean ejected(int member) {
        return member < members.size() && members.get(member).probation != null;
    }

    /** Whether a member has served clients since an instant, or cannot have because of its load. */
    public boolean stillServes(int member, long sinceNanos, long nowNanos) {
        History history = members.get(member);
        // A backup has seen too few requests to know its own pause.
        long pauseNanos = Math.max(history.pauseNanos(), meanPauseNanos);
        return history.queued
                || history.pressure == PoolSampler.Pressure.BACKLOGGED
                || history.stillServes(sinceNanos, pauseNanos, nowNanos);
    }

    /** Whether a member has had a queue, or been at its concurrency limit, since an instant. */
    public boolean saturated(int member, long sinceNanos) {
        return members.get(member).limitedNanos - sinceNanos >= 0;
    }

    /** Call it about four times a second, or more often. */
    public void tick(long nowNanos) {
        PoolSampler shared = sampler;
        if (shared == null || members.isEmpty() || nowNanos - tickedNanos < TICK_NANOS) {
            return;
        }
        tickedNanos = nowNanos;
        ticks++;
        sheds = shared.shed.getAndSet(false);
        int each = Math.max(1, Math.min(SAMPLES_PER_ENDPOINT, SAMPLES_PER_TICK / members.size()));
        int period = (members.size() + SAMPLES_PER_TICK - 1) / SAMPLES_PER_TICK;
        List<History> serving = new ArrayList<>();
        for (History member : members) {
            member.observe(shared.limits.pressure(member.index, nowNanos), nowNanos);
            member.collect((ticks + member.index) % period == 0 ? each : 0, nowNanos);
            if (serves(member) && !member.queued) {
                serving.add(member);
            } else {
                member.forget();
            }
        }
        meanPauseNanos = (long) members.stream()
                .mapToLong(History::pauseNanos)
                .filter(nanos -> nanos > 0)
                .average()
                .orElse(0);
        if (ejects) {
            List<Trial> wanted = new ArrayList<>();
            for (Zone zone : zones.values()) {
                compare(zone, serving, wanted, nowNanos);
                test(zone, serving, wanted, nowNanos);
            }
            // A round can outlast the endpoints that it began with.
            wanted.removeIf(trial -> {
                int member = shared.memberOf(trial);
                return member < 0 || !pool.usable(member);
            });
            shared.trials = wanted;
            shared.untestedSlowZones = zones.entrySet().stream()
                    .filter(zone -> zone.getValue().comparison.slowAndUntested(nowNanos))
                    .map(Map.Entry::getKey)
                    .toList();
        }
    }

    private boolean serves(History member) {
        return member.probation == null && pool.usable(member.index);
    }

    // ---- ejection

    private void compare(Zone zone, List<History> serving, List<Trial> wanted, long nowNanos) {
        List<History> group = zone.members.stream()
                .filter(member -> serves(member) && !member.queued)
                .toList();
        Lateness ofZone = group.isEmpty() ? null : Comparison.suspicion(group, nowNanos);
        if (ofZone != null && !zone.comparison.running()) {
            zone.comparison.begin(ofZone, serving, true, nowNanos);
        }
        advance(zone.comparison, group, serving, wanted, nowNanos);
        long running = comparisons.values().stream().filter(Comparison::running).count();
        for (int i = 0; i < zone.members.size(); i++) {
            History member = zone.members.get((int) ((ticks + i) % zone.members.size()));
            Comparison comparison = comparisons.get(member);
            if (comparison != null && comparison.running()) {
                advance(comparison, List.of(member), serving, wanted, nowNanos);
            } else if (group.size() > 1 && running < MAX_COMPARISONS && !member.requests.isEmpty()) {
                Lateness own = Comparison.suspicion(List.of(member), nowNanos);
                if (own != null) {
                    comparisons
                            .computeIfAbsent(member, added -> new Comparison(nowNanos))
                            .begin(own, serving, ofZone == null && running == 0, nowNanos);
                    running++;
                }
            }
        }
    }

    private void advance(
            Comparison comparison, List<History> group, List<History> serving, List<Trial> wanted, long nowNanos) {
        Comparison.Result result = comparison.running()
                ? comparison.advance(group, new HashSet<>(serving), sheds, wanted, nowNanos)
                : null;
        if (result == null) {
            return;
        }
        for (History member : result.lateness().members()) {
            member.ejections = nowNanos - member.returnedNanos < MEMORY_NANOS ? member.ejections + 1 : 1;
            eject(
                    member,
                    REASON + result.reason(),
                    result.lateness().kinds(),
                    result.lateness().sinceNanos(),
                    nowNanos);
        }
        serving.removeIf(member -> member.probation != null);
    }

    private void eject(History member, String reason, Kinds kinds, long sinceNanos, long nowNanos) {
        long delayNanos = Math.min(MEMORY_NANOS / 2, (member.ejections - 1) * RELAPSE_NANOS);
        member.probation = new Probation(member.sampler, reason, kinds, sinceNanos, sinceNanos + delayNanos);
        member.forget();
        Objects.requireNonNull(zones.get(member.zone)).failedNanos = nowNanos;
        pool.onEjected(member.index, reason, sinceNanos, nowNanos);
    }

    // ---- return

    /** A zone tests one endpoint at a time, and two more for each that returns. */
    private void test(Zone zone, List<History> serving, List<Trial> wanted, long nowNanos) {
        List<Probation> waiting = new ArrayList<>();
        boolean testing = false;
        int starts = 0;
        for (History member : zone.members) {
            Probation probation = member.probation;
            if (probation == null) {
                continue;
            }
            if (!pool.usable(member.index)) {
                probation.endSeries();
            } else if (probation.testing()) {
                testing = true;
                switch (probation.advance(serving, wanted, nowNanos)) {
                    case PENDING -> {}
                    case PASSED -> giveBack(member, "trial requests are served in time", nowNanos);
                    case UNTESTED -> {
                        // The others would each wait as long for their turn.
                        zone.members.stream()
                                .filter(each -> each.probation != null
                                        && nowNanos - each.probation.turnNanos >= Probation.LONGEST_WAIT_NANOS)
                                .forEach(each -> giveBack(each, "no request came that could test it", nowNanos));
                        return;
                    }
                    case FAILED -> {
                        probation.endSeries();
                        zone.failedNanos = nowNanos;
                    }
                }
                starts += member.probation == null ? 2 : 0;
            } else if (nowNanos - probation.turnNanos >= 0) {
                waiting.add(probation);
            }
        }
        if (!testing && !waiting.isEmpty() && pauseIsOver(zone, serving, nowNanos)) {
            starts = 1;
        }
        waiting.sort(Comparator.comparingLong(probation -> probation.turnNanos - nowNanos));
        waiting.stream().limit(starts).forEach(probation -> probation.beginSeries(serving, nowNanos));
    }

    private static boolean pauseIsOver(Zone zone, List<History> serving, long nowNanos) {
        long pausedNanos = nowNanos - zone.failedNanos;
        return pausedNanos >= LONGEST_PAUSE_NANOS
                || (pausedNanos >= PAUSE_NANOS
                        && History.since(serving, zone.failedNanos).size() >= SAMPLES_PER_SERIES);
    }

    private void giveBack(History member, String reason, long nowNanos) {
        member.probation = null;
        member.returnedNanos = nowNanos;
        pool.onReturned(member.index, reason, nowNanos);
    }

    /** Ends all ejections if no other member can serve. Call it before traffic is shared out. */
    public void returnIfLast(long nowNanos) {
        if (members.stream().noneMatch(this::serves) && members.stream().anyMatch(each -> pool.usable(each.index))) {
            returnAll("no other endpoint serves", nowNanos);
        }
    }

    public void returnAll(String reason, long nowNanos) {
        members.forEach(History::forget);
        members.stream()
                .filter(member -> member.probation != null)
                .forEach(member -> giveBack(member, reason, nowNanos));
    }

    // ---- upgrades

    /** The ejections. They have no fixed end, so their length is 0. */
    public List<OngoingEjection> ongoing() {
        List<OngoingEjection> all = new ArrayList<>();
        for (History member : members) {
            Probation out = member.probation;
            if (out != null) {
                all.add(new OngoingEjection(
                        member.name,
                        member.zone,
                        Decision.Cause.LATENCY,
                        out.reason,
                        out.kinds.example(),
                        member.ejections,
                        out.beganNanos,
                        0));
            }
        }
        return all;
    }

    /** Continues one of another detector's {@link #ongoing} ejections, unless its member is not here or ejection is off. */
    public void resume(OngoingEjection ejection, long nowNanos) {
        for (History member : members) {
            if (ejects && ejection.reason().startsWith(REASON) && member.name.equals(ejection.member())) {
                member.ejections = ejection.times();
                Kinds kinds = ejection.path() == 0 ? Kinds.ALL : new Kinds(List.of(ejection.path()));
                eject(member, ejection.reason(), kinds, ejection.beganNanos(), nowNanos);
            }
        }
    }
}

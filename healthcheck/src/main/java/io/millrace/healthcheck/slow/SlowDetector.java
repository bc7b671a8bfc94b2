package io.millrace.healthcheck.slow;

import io.millrace.healthcheck.outlier.Decision;
import io.millrace.healthcheck.outlier.OngoingEjection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Demotes the endpoints of one pool that fail, stall or delay requests which others serve, and returns them when they serve again.
 *
 * <p>Threading: the health loop. Limits: about {@value #SAMPLES_PER_TICK} sampled requests in a tick.
 */
@NullMarked
public final class SlowDetector {

    static final String SLOW = "slow: ";
    static final String FAILING = "failing: ";

    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(240);
    private static final int SAMPLES_PER_TICK = 128;
    private static final int SAMPLES_PER_ENDPOINT = 4;

    /** A failed series of trials pauses its zone for this long. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** An endpoint that no request can test returns after this long, and later with each relapse. */
    private static final long UNTESTED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Each relapse within {@link #MEMORY_NANOS} delays the first trial by this much more. */
    private static final long RELAPSE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** An endpoint of the pool. */
    public record Member(String name, String zone, int tier) {}

    /** The pool's other health decisions. Members are given by their index. */
    public interface Pool {
        /** Whether a member could take new traffic if it were not slow. */
        boolean usable(int member);

        /** Whether an earlier demotion has shown that the pool does better with this member. */
        default boolean spared(int member, long nowNanos) {
            return false;
        }

        /** A demoted member has begun to lose clients. */
        default void onLosesClients(int member) {}

        void onEjected(int member, String reason, long sinceNanos, long nowNanos);

        void onReturned(int member, String reason, long nowNanos);
    }

    private static final class Zone {
        final List<History> members = new ArrayList<>();
        long failedNanos;
        long testedNanos;

        Zone(long nowNanos) {
            failedNanos = nowNanos;
            testedNanos = nowNanos;
        }
    }

    private final Pool pool;
    private final Map<String, Zone> zones = new LinkedHashMap<>();
    private final FaultSearch search = new FaultSearch(this::demote);
    private List<History> members = List.of();
    private @Nullable PoolSampler sampler;
    private boolean ejects;
    private long tickedNanos;
    private long ticks;
    private long meanPauseNanos;

    private long shed;
    private long shedNanos;

    public SlowDetector(Pool pool, long nowNanos) {
        this.pool = pool;
        this.shedNanos = nowNanos - PAUSE_NANOS;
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
            sampler.slow = List.of();
            sampler.failing = List.of();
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

    /** Call it about four times a second, or more often. {@code mayBeFull} tells whose rejections are no fault. */
    public void tick(IntPredicate mayBeFull, long nowNanos) {
        PoolSampler shared = sampler;
        if (shared == null || members.isEmpty() || nowNanos - tickedNanos < TICK_NANOS) {
            return;
        }
        tickedNanos = nowNanos;
        ticks++;
        long newlyShed = shared.shed.sumThenReset();
        shed += newlyShed;
        shedNanos = newlyShed > 0 ? nowNanos : shedNanos;
        int each = Math.max(1, Math.min(SAMPLES_PER_ENDPOINT, SAMPLES_PER_TICK / members.size()));
        int period = (members.size() + SAMPLES_PER_TICK - 1) / SAMPLES_PER_TICK;
        List<History> serving = new ArrayList<>();
        for (History member : members) {
            member.observe(shared.limits.pressure(member.index, nowNanos), nowNanos);
            member.collect((ticks + member.index) % period == 0 ? each : 0, nowNanos);
            member.full = !ejects || mayBeFull.test(member.index);
            if (serves(member)) {
                serving.add(member);
            }
            if (!serves(member) || member.queued) {
                member.excuse(nowNanos);
            }
        }
        meanPauseNanos = (long) members.stream()
                .mapToLong(History::pauseNanos)
                .filter(nanos -> nanos > 0)
                .average()
                .orElse(0);
        if (ejects) {
            search.turnIfDue(serving, nowNanos - shedNanos < PAUSE_NANOS, nowNanos);
            serving.removeIf(member -> member.probation != null);
            List<Trial> wanted = new ArrayList<>();
            search.offerTrials(serving, wanted);
            zones.values().forEach(zone -> test(zone, serving, wanted, nowNanos));
            shared.trials = wanted;
            shared.untestedSlowZones = search.untested;
            shared.slow = demoted(false);
            shared.failing = demoted(true);
        }
    }

    private List<Integer> demoted(boolean losing) {
        return members.stream()
                .filter(each ->
                        each.probation != null && each.probation.losesClients == losing && pool.usable(each.index))
                .map(each -> each.index)
                .toList();
    }

    /** How many requests have ended in the pool's queue. */
    public long shed() {
        return shed;
    }

    /** The share of its clients that a demoted member has served since its fault began. */
    public double servedShare(int member, long nowNanos) {
        return Objects.requireNonNull(members.get(member).probation).servedShare(nowNanos);
    }

    private boolean serves(History member) {
        return member.probation == null && pool.usable(member.index);
    }

    private void demote(List<History> guilty, Comparison.Fault fault) {
        for (History member : guilty) {
            if (!pool.spared(member.index, tickedNanos)) {
                boolean relapse = member.ejections > 0 && tickedNanos - member.returnedNanos < MEMORY_NANOS;
                member.ejections = relapse ? member.ejections + 1 : 1;
                eject(member, fault, tickedNanos);
            }
        }
    }

    private void eject(History member, Comparison.Fault fault, long nowNanos) {
        long delayNanos = Math.min(MEMORY_NANOS / 2, (member.ejections - 1) * RELAPSE_NANOS);
        member.probation = new Probation(member, fault, fault.sinceNanos() + delayNanos, nowNanos);
        Objects.requireNonNull(zones.get(member.zone)).failedNanos = nowNanos;
        pool.onEjected(member.index, fault.reason(), fault.sinceNanos(), nowNanos);
    }

    /** A zone gives trials to one endpoint at a time, and to three more for each that returns. */
    private void test(Zone zone, List<History> serving, List<Trial> wanted, long nowNanos) {
        List<Probation> waiting = new ArrayList<>();
        boolean testing = false;
        int starts = 0;
        for (History member : zone.members) {
            Probation probation = member.probation;
            if (probation == null || !pool.usable(member.index)) {
                continue;
            }
            if (!probation.losesClients && probation.hasLostClients(nowNanos)) {
                probation.losesClients = true;
                pool.onLosesClients(member.index);
            }
            Probation.Outcome outcome = probation.advance(serving, wanted, nowNanos);
            long untestedNanos = Math.min(nowNanos - probation.testedNanos, nowNanos - zone.testedNanos);
            zone.testedNanos = nowNanos - untestedNanos;
            if (outcome == Probation.Outcome.PASSED) {
                giveBack(member, "trial requests are served in time", nowNanos);
                starts += 3;
            } else if (outcome == Probation.Outcome.FAILED) {
                probation.testing = false;
                zone.failedNanos = nowNanos;
            } else if (untestedNanos > Math.min(member.ejections * UNTESTED_NANOS, MEMORY_NANOS / 2 + PAUSE_NANOS)) {
                giveBack(member, "no request came that could test it", nowNanos);
            } else if (!probation.testing && nowNanos - probation.turnNanos >= 0) {
                waiting.add(probation);
            }
            testing |= probation.testing;
        }
        waiting.sort(Comparator.comparingLong(probation -> probation.turnNanos - nowNanos));
        waiting.stream()
                .limit(starts + (!testing && nowNanos - zone.failedNanos >= PAUSE_NANOS ? 1L : 0))
                .forEach(probation -> {
                    probation.testing = true;
                    probation.turnNanos = nowNanos;
                });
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
        members.forEach(member -> member.excuse(nowNanos));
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
                        out.fault.reason(),
                        Collections.max(out.fault.affected()),
                        member.ejections,
                        out.fault.sinceNanos(),
                        0));
            }
        }
        return all;
    }

    /** Continues one of another detector's {@link #ongoing} ejections, unless its member is not here or ejection is off. */
    public void resume(OngoingEjection ejection, long nowNanos) {
        for (History member : members) {
            if (ejects && ejection.lastingNanos() == 0 && member.name.equals(ejection.member())) {
                member.ejections = ejection.times();
                Set<Integer> kind = Set.of(ejection.path());
                eject(
                        member,
                        new Comparison.Fault(
                                ejection.reason(),
                                new Kinds(kind),
                                kind,
                                0.5,
                                ejection.reason().startsWith(FAILING),
                                ejection.beganNanos()),
                        nowNanos);
            }
        }
    }
}

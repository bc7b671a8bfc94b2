package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses what to compare in a pool: each zone and endpoint with the rest, and the busy endpoints with an idle zone.
 *
 * <p>Threading: the health loop. Limits: two windows and {@value #ENDPOINTS_PER_TURN} endpoints in a turn, beside the worst.
 */
@NullMarked
final class FaultSearch {
    /** The less traffic there is, the longer the window that holds enough samples. The first is used in each turn. */
    private static final int[] WINDOW_SECONDS = {7, 12, 24, 48, 120, 280};

    private static final int ENDPOINTS_PER_TURN = 2;
    private static final int TRIALS_PER_TICK = 3;
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final BiConsumer<List<History>, Comparison.Fault> onFault;
    private int turns;
    private int ticksToTurn;
    private int offered;
    private List<History> idle = List.of();
    private Trial.@Nullable Terms terms;
    private long testableNanos;

    /** The zones that have become slow, and whose requests cannot be trials. */
    List<String> untested = List.of();

    FaultSearch(BiConsumer<List<History>, Comparison.Fault> onFault) {
        this.onFault = onFault;
    }

    void offerTrials(List<History> serving, List<Trial> wanted) {
        for (int i = 0; terms != null && i < TRIALS_PER_TICK; i++) {
            History target = idle.get(Math.floorMod(offered++, idle.size()));
            if (serving.contains(target)) {
                wanted.add(target.offer(terms, true));
            }
        }
        offered++;
    }

    /** Takes a turn every other tick, and fewer for a service that is always slow. */
    void turnIfDue(List<History> serving, boolean sheds, long nowNanos) {
        if (--ticksToTurn > 0) {
            return;
        }
        long usualNanos = serving.stream()
                .mapToLong(each -> each.usualNanos)
                .filter(nanos -> nanos > 0)
                .min()
                .orElse(0);
        turn(serving, sheds, nowNanos);
        ticksToTurn = terms != null ? 2 : 2 + (int) Math.min(12, 2 * usualNanos / Sample.LATE_NANOS);
    }

    private void turn(List<History> serving, boolean sheds, long nowNanos) {
        turns = (turns + 1) & Integer.MAX_VALUE;
        terms = null;
        untested = List.of();
        List<History> troubled =
                serving.stream().filter(each -> each.trouble(nowNanos) > 0).toList();
        if (troubled.isEmpty() || serving.size() < 2) {
            testableNanos = nowNanos;
            return;
        }
        Collection<List<History>> zones = serving.stream()
                .collect(Collectors.groupingBy(each -> each.zone, LinkedHashMap::new, Collectors.toList()))
                .values();
        List<History> busy = findIdle(zones, serving, nowNanos);
        if (!idle.isEmpty() && !busy.isEmpty()) {
            if (tryBlame(busy, idle, nowNanos)) {
                return;
            }
            planTrials(busy, sheds, nowNanos);
        }
        for (List<History> zone : zones) {
            if (zone.size() > 1 && tryBlame(zone, without(busy, zone), nowNanos)) {
                return;
            }
        }
        Set<History> suspects = new LinkedHashSet<>();
        suspects.add(Collections.max(troubled, Comparator.comparingInt(each -> each.trouble(nowNanos))));
        for (int i = 0; i < ENDPOINTS_PER_TURN; i++) {
            suspects.add(troubled.get(
                    Math.floorMod((turns + turns / Long.SIZE) / 4 * ENDPOINTS_PER_TURN + i, troubled.size())));
        }
        // Several endpoints can fail at once, and must not excuse each other.
        List<History> untroubled = without(busy, troubled);
        for (History suspect : suspects) {
            List<History> alone = List.of(suspect);
            tryBlame(alone, untroubled.isEmpty() || turns % 3 == 0 ? without(busy, alone) : untroubled, nowNanos);
        }
    }

    /** Takes the first idle zone whose trials have not failed, or else the idle endpoints. Returns the busy ones. */
    private List<History> findIdle(Collection<List<History>> zones, List<History> serving, long nowNanos) {
        long newestNanos = nowNanos
                - serving.stream()
                        .mapToLong(each -> nowNanos - each.usedNanos)
                        .min()
                        .orElse(0);
        Predicate<History> unused = each -> newestNanos - each.usedNanos > IDLE_NANOS;
        List<List<History>> idleZones =
                zones.stream().filter(zone -> zone.stream().allMatch(unused)).toList();
        ToIntFunction<List<History>> failed = zone -> Sample.count(
                History.between(zone, nowNanos - IdleTrials.MEMORY_NANOS, nowNanos),
                sample -> sample.lost() || sample.state == Sample.State.REJECTED);
        idle = idleZones.stream()
                .min(Comparator.comparingInt(failed).thenComparingInt(zone -> zone.get(0).tier))
                .orElseGet(() -> serving.stream().filter(unused).toList());
        // Some of many endpoints are idle by chance.
        idle = idleZones.isEmpty() && 2 * idle.size() < serving.size() ? List.of() : idle;
        return without(
                serving,
                idleZones.isEmpty()
                        ? idle
                        : idleZones.stream().flatMap(List::stream).toList());
    }

    /** Goes by the shortest window that shows trouble, unless a shorter one shows that it is over. */
    private void planTrials(List<History> busy, boolean sheds, long nowNanos) {
        boolean untestable = false;
        for (long nanos = 2 * Sample.MATURE_NANOS; terms == null && nanos < History.KEPT_NANOS; nanos *= 3) {
            List<Sample> recent = History.evidence(busy, false, nowNanos - nanos, nowNanos);
            List<Sample> latest = History.between(busy, nowNanos - nanos, nowNanos - Sample.LATE_NANOS / 4);
            if (latest.size() >= Comparison.FEW
                    && latest.stream().allMatch(sample -> sample.servedWithin(Sample.LATE_NANOS))) {
                break;
            }
            IdleTrials trials = new IdleTrials(busy, idle, nowNanos - nanos, sheds, nowNanos);
            terms = trials.wanted() ? trials : null;
            untestable |= trials.untestable;
            if (Sample.count(recent, sample -> !sample.open()) > Math.max(10 * Comparison.FEW, recent.size() * 3 / 4)) {
                break;
            }
        }
        testableNanos = untestable ? testableNanos : nowNanos;
        if (nowNanos - testableNanos > Comparison.LASTING_NANOS) {
            untested = busy.stream().map(each -> each.zone).distinct().toList();
        }
    }

    private boolean tryBlame(List<History> suspects, List<History> others, long nowNanos) {
        int longer = Math.min(1 + Integer.numberOfTrailingZeros(turns), WINDOW_SECONDS.length - 1);
        for (int window = 0; window <= longer && !others.isEmpty(); window += longer) {
            long sinceNanos = nowNanos - TimeUnit.SECONDS.toNanos(WINDOW_SECONDS[window]);
            Comparison comparison = new Comparison(suspects, others, sinceNanos, nowNanos);
            Comparison.Fault fault = comparison.judge();
            if (fault != null) {
                onFault.accept(comparison.guilty(), fault);
                return true;
            }
        }
        return false;
    }

    private static List<History> without(List<History> all, List<History> some) {
        List<History> rest = new ArrayList<>(all);
        rest.removeAll(new HashSet<>(some));
        return rest;
    }
}

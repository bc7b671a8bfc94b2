package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Evidence that an endpoint, or a zone, serves hardly any of some kinds of requests in time. The requests may be to blame:
 * only a {@link Comparison} shows that the endpoints are.
 *
 * @param members the endpoints, without those of a zone that do well
 * @param late the samples that waited too long
 * @param inTime how many samples of the same kinds did not
 */
@NullMarked
record Lateness(List<History> members, Kinds kinds, List<Sample> late, int inTime, long sinceNanos) {

    private static final int SINCE_ONSET = 0;

    /** The less traffic there is, the longer the window that holds enough samples. */
    private static final int[] WINDOW_SECONDS = {2, SINCE_ONSET, 3, 5, 6, 8, 12, 24, 48, 88};

    private static final int MIN_LATE = 4;
    private static final int MANY_KINDS = 6;
    private static final int MIN_LATE_MEMBERS = 4;

    /** Sticky clients may all be slow by nature, so this many usual responses must be missing as well. */
    private static final int MISSING_RESPONSES = 10;

    private static final long LONGEST_STICKY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(12);

    /** The samples of one kind. */
    private static final class Counts {
        final List<Sample> late = new ArrayList<>();
        int lateUnbound;
        int inTime;
        int quick;
        int sluggish;

        void countResponse(Sample sample, long quickNanos) {
            if (sample.servedWithin(quickNanos)) {
                quick++;
            } else {
                sluggish++;
            }
        }

        /* A sticky client can make most of an endpoint's requests late, but it cannot make the other responses sluggish. */
        boolean stalled() {
            return !late.isEmpty() && late.size() >= 2 * inTime && quick <= sluggish / 2 + lateUnbound / 8;
        }
    }

    /**
     * The evidence of the first window that is {@code enough}; null if there is none.
     *
     * @param quickNanos a response within this time is as quick as a healthy endpoint's
     */
    static @Nullable Lateness find(
            List<History> group,
            Kinds kinds,
            long quickNanos,
            long lateNanos,
            Predicate<Lateness> enough,
            long nowNanos) {
        for (int seconds : WINDOW_SECONDS) {
            long windowNanos = seconds == SINCE_ONSET
                    ? sinceInTimeNanos(group, kinds, lateNanos, nowNanos)
                    : lateNanos + TimeUnit.SECONDS.toNanos(seconds);
            long sinceNanos = nowNanos - Math.max(3 * lateNanos, windowNanos);
            List<History> members = new ArrayList<>();
            int lagging = 0;
            int well = 0;
            int total = 0;
            for (History member : group) {
                int excess = member.excessLate(sinceNanos, lateNanos, nowNanos);
                total += excess;
                lagging += excess > 0 ? 1 : 0;
                well += excess < 0 ? 1 : 0;
                if (excess > -MIN_LATE) {
                    members.add(member);
                }
            }
            if (total < 0 && seconds != SINCE_ONSET) {
                return null;
            }
            if (lagging >= Math.min(group.size(), MIN_LATE_MEMBERS * Math.max(1, well))) {
                Lateness found = inWindow(members, kinds, quickNanos, lateNanos, sinceNanos, nowNanos);
                if (found != null && !found.awaitsOtherClients(nowNanos) && enough.test(found)) {
                    return found;
                }
            }
        }
        return null;
    }

    /** The window that fits a sudden slowdown exactly: it begins after the last request that was served in time. */
    private static long sinceInTimeNanos(List<History> group, Kinds kinds, long lateNanos, long nowNanos) {
        long nanos = TimeUnit.MINUTES.toNanos(1);
        for (History member : group) {
            for (Deque<Sample> samples : List.of(member.requests, member.quickResponses)) {
                for (Sample sample : samples) {
                    if (sample.servedWithin(lateNanos) && kinds.contains(sample.kind)) {
                        nanos = Math.min(nanos, nowNanos - sample.sentNanos);
                        break;
                    }
                }
            }
        }

        return nanos - 1;
    }

    private static @Nullable Lateness inWindow(
            List<History> members, Kinds kinds, long quickNanos, long lateNanos, long sinceNanos, long nowNanos) {
        Map<Integer, Counts> byKind = new HashMap<>();
        int allInTime = 0;
        for (Sample sample : History.since(members, sinceNanos)) {
            Counts counts = byKind.computeIfAbsent(sample.kind, kind -> new Counts());
            if (sample.servedWithin(lateNanos)) {
                allInTime++;
                counts.inTime++;
                counts.countResponse(sample, quickNanos);
            } else if (sample.waitedNanos(nowNanos) > lateNanos) {
                counts.late.add(sample);
                counts.lateUnbound += sample.sticky ? 0 : 1;
            }
        }
        for (History member : members) {
            for (Sample sample : member.quickResponses) {
                if (sample.sentNanos - sinceNanos >= 0) {
                    byKind.computeIfAbsent(sample.kind, kind -> new Counts()).countResponse(sample, quickNanos);
                }
            }
        }
        boolean othersAreQuick = byKind.values().stream().anyMatch(counts -> counts.quick > 0 && !counts.stalled());
        byKind.entrySet()
                .removeIf(each ->
                        !kinds.contains(each.getKey()) || !each.getValue().stalled());
        List<Sample> late = new ArrayList<>();
        byKind.values().forEach(counts -> late.addAll(counts.late));
        boolean diverse = byKind.size() >= Math.max(MANY_KINDS, late.size() / 2);
        if (late.size() < Math.max(MIN_LATE, diverse ? 2 * allInTime : allInTime)
                || (byKind.size() == 1 && othersAreQuick)) {
            return null;
        }
        int inTime = byKind.values().stream().mapToInt(counts -> counts.inTime).sum();
        long ageNanos = late.stream()
                .mapToLong(sample -> nowNanos - sample.sentNanos)
                .max()
                .orElseThrow();
        return diverse
                ? new Lateness(members, Kinds.ALL, late, allInTime, nowNanos - ageNanos)
                : new Lateness(members, new Kinds(byKind.keySet()), late, inTime, nowNanos - ageNanos);
    }

    private boolean awaitsOtherClients(long nowNanos) {
        double responsesPerNano =
                members.stream().mapToDouble(member -> 1.0 / member.gapNanos).sum();
        return mostly(sample -> sample.sticky)
                && nowNanos - sinceNanos
                        < Math.min(LONGEST_STICKY_WAIT_NANOS, (long) (MISSING_RESPONSES / responsesPerNano));
    }

    boolean mostly(Predicate<Sample> test) {
        return 2 * late.stream().filter(test).count() > late.size();
    }

    /** Whether other clients got quick responses when sticky ones were already abandoning most requests. */
    boolean servedOthersMeanwhile(long quickNanos, long nowNanos) {
        long[] ages = members.stream()
                .flatMap(member -> member.requests.stream())
                .filter(sample -> sample.sticky && sample.state == Sample.State.UNANSWERED)
                .mapToLong(sample -> nowNanos - sample.sentNanos)
                .sorted()
                .toArray();
        if (ages.length < MIN_LATE) {
            return false;
        }
        long fromNanos = nowNanos - ages[ages.length - MIN_LATE];
        List<Sample> samples = History.since(members, fromNanos);
        boolean mostlyAbandoned = 2 * ages.length > samples.size();
        members.forEach(member -> samples.addAll(member.quickResponses));
        Counts counts = new Counts();
        samples.stream()
                .filter(sample -> sample.sentNanos - fromNanos > 0
                        && kinds.contains(sample.kind)
                        && sample.servedWithin(Sample.LATE_NANOS))
                .forEach(sample -> counts.countResponse(sample, quickNanos));
        return mostlyAbandoned && counts.quick > counts.sluggish;
    }

    /** Whether quick responses have followed the last late request. */
    boolean recovered(long quickNanos) {

        List<Sample> after = History.since(members, sinceNanos + spanNanos());
        after.removeIf(sample -> !kinds.contains(sample.kind));
        return 3
                        * after.stream()
                                .filter(sample -> sample.servedWithin(quickNanos))
                                .count()
                > after.size();
    }

    /** Whether the requests sent after an instant were mostly late too. A limit may have let very few through, or none if it {@code starves} the endpoints. */
    boolean continuedAfter(long afterNanos, long lateNanos, boolean starves) {
        long stillLate = late.stream()
                .filter(sample -> sample.sentNanos - afterNanos > 0)
                .count();
        long served = History.since(members, afterNanos).stream()
                .filter(sample -> kinds.contains(sample.kind) && sample.servedWithin(lateNanos))
                .count();
        return stillLate >= Math.max(starves ? 0 : MIN_LATE / 2, 2 * served);
    }

    /** The time from the first late request to the last. */
    long spanNanos() {
        return late.stream()
                .mapToLong(sample -> sample.sentNanos - sinceNanos)
                .max()
                .orElseThrow();
    }

    /** Those of its kinds that were mostly served in time between {@code afterNanos} and its start; null for none. */
    @Nullable
    Kinds formerlyInTime(long afterNanos) {
        List<Sample> before = History.since(members, afterNanos);
        before.removeIf(sample -> sample.sentNanos - sinceNanos >= 0);
        return kinds.mostlyServed(before, Sample.LATE_NANOS, MIN_LATE);
    }
}

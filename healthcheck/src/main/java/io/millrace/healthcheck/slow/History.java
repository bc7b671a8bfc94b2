package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one endpoint, oldest first, and whether it still serves.
 *
 * <p>Threading: the health loop. Limits: {@value #MAX_SAMPLES} samples, of five minutes.
 */
@NullMarked
final class History {

    static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final int MAX_SAMPLES = 2_000;

    /** About the most samples that a query returns. */
    private static final int ENOUGH = 200;

    /** The ticks for which it knows how many clients were served. */
    private static final int TICKS = 512;

    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** A busy endpoint with random service times pauses for this many mean gaps once in 3,000 responses. */
    private static final int PAUSE_GAPS = 8;

    /** The span of the moving averages. */
    private static final int AVERAGED = 16;

    final EndpointSampler sampler;

    /** When it last got a request that was no trial. */
    long usedNanos;

    int index;
    String name = "";
    String zone = "";
    int tier;
    PoolSampler.Pressure pressure = PoolSampler.Pressure.NONE;
    long limitedNanos;

    /** The mean time between two ticks in which it responded. */
    long gapNanos = TimeUnit.MILLISECONDS.toNanos(500);

    /** Null unless it is ejected. */
    @Nullable
    Probation probation;

    /** Whether a queue explains its latency. */
    boolean queued;

    /** Whether its rejections may only mean that it is full. */
    boolean full;

    int ejections;
    long returnedNanos;

    private final List<Sample> samples = new ArrayList<>();
    private final List<Sample> offered = new ArrayList<>();
    private final List<Trial> trials = new ArrayList<>();

    /** The count of served clients after each tick, oldest first, from the first one on. */
    private final List<Served> served = new ArrayList<>();

    private record Served(long atNanos, long total) {}

    /** Older samples are no evidence. */
    private long excusedNanos;

    private final QueueSigns queue;

    /** The mean latency; 0 before the first response. */
    long usualNanos;

    private long servedNanos;
    private int averaged;

    /** Whether it has got a request since its last response, the first at {@link #askedNanos}. */
    private boolean owes;

    private long askedNanos;

    History(EndpointSampler sampler, long nowNanos) {
        this.sampler = sampler;
        this.servedNanos = nowNanos;
        this.queue = new QueueSigns(nowNanos);
        this.limitedNanos = nowNanos - TimeUnit.DAYS.toNanos(1);
        sampler.requests.set(null);
        usedNanos = limitedNanos;
        excusedNanos = limitedNanos;
    }

    void observe(PoolSampler.Pressure now, long nowNanos) {
        pressure = now;
        long total = servedBy(nowNanos)
                + sampler.inTime.sum()
                + sampler.delayed.sum()
                + sampler.later.sumThenReset()
                - sampler.revoked.sumThenReset();
        if (total != servedBy(nowNanos)) {
            served.add(new Served(nowNanos, total));
            served.subList(0, Math.max(0, served.size() - TICKS)).clear();
        }
        queued = queue.observe(sampler, usualNanos, nowNanos);
        if (queued || now != PoolSampler.Pressure.NONE) {
            limitedNanos = nowNanos;
        }
        // An earlier trial may have left before its response, so each one starts the wait anew.
        boolean tried = sampler.tried.getAndSet(false);
        if ((sampler.asked.getAndSet(false) && !owes) || tried) {
            owes = true;
            askedNanos = nowNanos;
        }
        long tookNanos = Math.min(sampler.servedInNanos.getAndSet(0), LONGEST_PAUSE_NANOS);
        if (tookNanos > 0) {
            if (usualNanos > 0) {
                gapNanos += (Math.min(nowNanos - servedNanos, LONGEST_PAUSE_NANOS) - gapNanos) / Math.max(2, averaged);
            }
            owes = false;
            averaged = Math.min(AVERAGED, averaged + 1);
            usualNanos += (tookNanos - usualNanos) / averaged;
            servedNanos = nowNanos;
        }
    }

    /** Takes in the samples that requests have used, and offers up to {@code wanted} again. */
    void collect(int wanted, long nowNanos) {
        for (Trial trial : trials) {
            if (trial.taken.getAndSet(true)) {
                offered.add(trial.sample());
            }
        }
        trials.clear();
        offered.removeIf(this::tryKeep);
        samples.subList(0, Math.max(samples.size() - MAX_SAMPLES, indexOf(nowNanos - KEPT_NANOS)))
                .clear();
        while (offered.size() < wanted) {
            offered.add(Objects.requireNonNull(sampler.requests.updateAndGet(Sample::new)));
        }
    }

    private boolean tryKeep(Sample sample) {
        if (sample.state == Sample.State.UNSENT) {
            return false;
        }
        samples.add(indexOf(sample.sentNanos), sample);
        usedNanos = sample.trial ? usedNanos : sample.sentNanos;
        return true;
    }

    /** A trial that requests can take until the next tick. */
    Trial offer(Trial.Terms terms, boolean comparison) {
        Trial trial = new Trial(sampler, terms, comparison);
        trials.add(trial);
        return trial;
    }

    void excuse(long nowNanos) {
        excusedNanos = nowNanos;
    }

    private int indexOf(long instantNanos) {
        return firstFrom(samples, sample -> sample.sentNanos, instantNanos);
    }

    private static <T> int firstFrom(List<T> sorted, ToLongFunction<T> instant, long fromNanos) {
        int low = 0;
        for (int high = sorted.size(); low < high; ) {
            int middle = (low + high) >>> 1;
            if (instant.applyAsLong(sorted.get(middle)) - fromNanos < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** An even selection of the requests that {@code members} got between two instants. */
    static List<Sample> between(List<History> members, long fromNanos, long toNanos) {
        return select(members, member -> fromNanos, toNanos);
    }

    /** The requests by which {@code members} can be judged. Full ones are excused unless {@code strict}. */
    static List<Sample> evidence(List<History> members, boolean strict, long fromNanos, long nowNanos) {
        long toNanos = nowNanos - Sample.MATURE_NANOS;
        List<Sample> found = select(members, each -> fromNanos + Math.max(0, each.excusedNanos - fromNanos), toNanos);
        Predicate<Sample> full = sample -> !strict && sample.state == Sample.State.FULL && !sample.trial;
        if (Sample.count(found, full) > 0
                && 2 * members.stream().filter(each -> each.full).count() > members.size()
                && !serveFewer(members, fromNanos, nowNanos)) {
            found.removeIf(full);
        }
        return found;
    }

    private static List<Sample> select(List<History> members, ToLongFunction<History> fromNanos, long toNanos) {
        List<List<Sample>> ranges = new ArrayList<>(members.size());
        int total = 0;
        for (History member : members) {
            int to = member.indexOf(toNanos + 1);
            int from = Math.min(to, member.indexOf(fromNanos.applyAsLong(member)));
            ranges.add(member.samples.subList(from, to));
            total += to - from;
        }
        List<Sample> found = new ArrayList<>(Math.min(total, ENOUGH));
        int at = 0;
        for (List<Sample> range : ranges) {
            for (; at < range.size(); at += 1 + total / ENOUGH) {
                found.add(range.get(at));
            }
            at -= range.size();
        }
        return found;
    }

    /** A cheap measure of its latest samples; 0 if none can be bad. */
    int trouble(long nowNanos) {
        int trouble = 0;
        for (int i = Math.max(samples.size() - 3 * AVERAGED, indexOf(excusedNanos)); i < samples.size(); i++) {
            trouble += samples.get(i).lost() ? 2 : samples.get(i).bad(Sample.LATE_NANOS, nowNanos) ? 1 : 0;
        }
        return trouble;
    }

    private long servedBy(long instantNanos) {
        int after = firstFrom(served, Served::atNanos, instantNanos + 1);
        return served.isEmpty() ? 0 : served.get(Math.max(0, after - 1)).total;
    }

    /**
     * Whether {@code members} have served clearly fewer clients a second since an instant than before it, or none at all. A fault does
     * that. More load does not, nor do the bad requests of a few clients.
     */
    static boolean serveFewer(List<History> members, long sinceNanos, long nowNanos) {
        List<History> known =
                members.stream().filter(each -> !each.served.isEmpty()).toList();
        long spanNanos = known.stream()
                .mapToLong(each -> nowNanos - each.served.get(0).atNanos)
                .max()
                .orElse(0);
        long afterNanos = Math.min(nowNanos - sinceNanos, spanNanos * 3 / 4);
        long before = 0;
        long after = 0;
        for (History member : known) {
            before += member.servedBy(nowNanos - afterNanos) - member.served.get(0).total;
            after += member.servedBy(nowNanos) - member.servedBy(nowNanos - afterNanos);
        }
        double ratio = (double) afterNanos / Math.max(1, spanNanos - afterNanos);
        boolean nobody = after <= 0
                && (before <= 0
                        || known.stream()
                                .allMatch(each -> each.silentNanos(nowNanos) > 2 * PAUSE_GAPS * each.gapNanos));
        return nobody || after < 0.9 * ratio * before - 3 * Math.sqrt(ratio * (1 + ratio) * before);
    }

    long silentNanos(long nowNanos) {
        return nowNanos - servedNanos;
    }

    /** The usual time between its responses while it has requests; 0 before the first. */
    long pauseNanos() {
        return Math.min(usualNanos, gapNanos);
    }

    /** Whether it has responded since an instant, or has not had the time for that at this usual pause. */
    boolean stillServes(long sinceNanos, long pauseNanos, long nowNanos) {
        return sampler.servedInNanos.get() > 0
                || (usualNanos > 0 && servedNanos - sinceNanos > 0)
                || nowNanos - (owes ? askedNanos : servedNanos)
                        < Math.min(LONGEST_PAUSE_NANOS, PAUSE_GAPS * pauseNanos);
    }
}

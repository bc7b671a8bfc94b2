package io.millrace.healthcheck.slow;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The samples of one endpoint, newest first, and whether it still serves.
 *
 * <p>Threading: the health loop. Limits: the samples of 90 seconds.
 */
@NullMarked
final class History {

    /** Long enough to see a request end by the default timeout of a minute. */
    static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(90);

    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** A busy endpoint with random service times pauses for this many mean gaps once in 3,000 responses. */
    private static final int PAUSE_GAPS = 8;

    /** The span of the moving averages. */
    private static final int AVERAGED = 16;

    final EndpointSampler sampler;
    final Deque<Sample> requests = new ArrayDeque<>();
    final Deque<Sample> quickResponses = new ArrayDeque<>();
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

    int ejections;
    long returnedNanos;

    private final List<Sample> offeredRequests = new ArrayList<>();
    private final List<Sample> offeredResponses = new ArrayList<>();
    private final QueueSigns queue;

    /** The mean latency; 0 before the first response. */
    private long usualNanos;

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
        sampler.responses.set(null);
    }

    void observe(PoolSampler.Pressure now, long nowNanos) {
        pressure = now;
        queued = queue.observe(sampler, now == PoolSampler.Pressure.BACKLOGGED, usualNanos, nowNanos);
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
        collect(sampler.requests, offeredRequests, requests, wanted, nowNanos);
        collect(sampler.responses, offeredResponses, quickResponses, Math.min(1, wanted), nowNanos);
    }

    private static void collect(
            AtomicReference<@Nullable Sample> unused,
            List<Sample> offered,
            Deque<Sample> kept,
            int wanted,
            long nowNanos) {
        for (int i = offered.size() - 1; i >= 0; i--) {
            if (offered.get(i).state != Sample.State.UNSENT) {
                kept.addFirst(offered.remove(i));
            }
        }
        while (!kept.isEmpty() && nowNanos - kept.getLast().sentNanos > KEPT_NANOS) {
            kept.removeLast();
        }
        while (offered.size() < wanted) {
            offered.add(Objects.requireNonNull(unused.updateAndGet(Sample::new)));
        }
    }

    void forget() {
        requests.clear();
        quickResponses.clear();
    }

    /** The sampled requests that {@code members} got after an instant. */
    static List<Sample> since(List<History> members, long sinceNanos) {
        List<Sample> samples = new ArrayList<>();
        for (History member : members) {
            for (Sample sample : member.requests) {
                if (sample.sentNanos - sinceNanos < 0) {
                    break;
                }
                samples.add(sample);
            }
        }
        return samples;
    }

    /** How many more of its requests after an instant were late than were served in time. */
    int excessLate(long sinceNanos, long lateNanos, long nowNanos) {
        int excess = 0;
        for (Sample sample : requests) {
            if (sample.sentNanos - sinceNanos < 0) {
                break;
            }
            excess += sample.servedWithin(lateNanos) ? -1 : sample.waitedNanos(nowNanos) > lateNanos ? 1 : 0;
        }
        return excess;
    }

    /** The time since its last response. */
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

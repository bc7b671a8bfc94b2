package io.millrace.proxy.feature.tap;

import io.millrace.proxy.control.admin.Feed;
import io.millrace.proxy.net.loop.RateLimit;
import io.millrace.proxy.traffic.tap.Capture;
import io.millrace.proxy.traffic.tap.TapPoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One running tap. Workers filter, then limit the rate, and only then copy a request into the queue.
 *
 * <p>Threading: any thread. The lock guards the queue, and is never held while anything is formatted or sent.
 */
@NullMarked
final class Tap implements TapPoint.Observer, Feed {

    /** Keeps the formatting of all taps within the admin API's share of a core. */
    static final int MAX_PER_SECOND = 100;

    static final int MAX_QUEUED = 256;
    private static final long NOTICE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TapFilter filter;
    private final String by;
    private final String description;
    private final LongSupplier clock;
    private final BiConsumer<Tap, String> onEnd;
    private final long startNanos;
    private final RateLimit rate = new RateLimit();
    private final LongAdder dropped = new LongAdder();
    private List<TapEvent> queue = new ArrayList<>();
    private int shown;
    private long noticed;
    private long noticeNanos;
    private volatile @Nullable String endReason;

    Tap(TapFilter filter, String by, LongSupplier clock, BiConsumer<Tap, String> onEnd) {
        this.filter = filter;
        this.by = by;
        this.description = filter.describe();
        this.clock = clock;
        this.onEnd = onEnd;
        this.startNanos = clock.getAsLong();
        this.noticeNanos = startNanos;
        queue.add(new TapEvent(description, null, null, null, filter.note));
    }

    @Override
    public boolean wants(Capture capture) {
        return filter.matchesStart(capture);
    }

    @Override
    public boolean wantsHeaders() {
        return filter.headers;
    }

    @Override
    public long slowNanos() {
        return filter.slowNanos;
    }

    @Override
    public void report(Capture capture, Capture.State state, long nowNanos) {
        if (endReason != null || !filter.matches(capture, state, nowNanos)) {
            return;
        }
        if (rate.tryTake(MAX_PER_SECOND, nowNanos)) {
            add(TappedRequest.of(capture, state, filter.headers, nowNanos));
        } else {
            dropped.increment();
        }
    }

    private synchronized void add(TappedRequest request) {
        if (queue.size() >= MAX_QUEUED) {
            dropped.increment();
        } else if (endReason == null) {
            queue.add(new TapEvent(null, request, null, null, null));
            if (++shown == filter.limit) {
                endReason = "limit";
            }
        }
    }

    @Override
    public synchronized boolean ended() {
        if (endReason == null && leftNanos() <= 0) {
            endReason = "time";
        }
        return endReason != null;
    }

    private long leftNanos() {
        return filter.durationNanos - (clock.getAsLong() - startNanos);
    }

    @Override
    public synchronized List<TapEvent> take() {
        List<TapEvent> events = queue;
        queue = new ArrayList<>();
        long lost = dropped.sum() - noticed;
        if (lost > 0 && (endReason != null || clock.getAsLong() - noticeNanos >= NOTICE_NANOS)) {
            events.add(new TapEvent(null, null, lost, null, null));
            noticed += lost;
            noticeNanos = clock.getAsLong();
        }
        return events;
    }

    @Override
    public TapEvent end(String reason) {
        String first;
        synchronized (this) {
            first = Objects.requireNonNullElse(endReason, reason);
            endReason = first;
        }
        onEnd.accept(this, first);
        return new TapEvent(null, null, null, first, null);
    }

    synchronized TapStatusMember.RunningTap status() {
        return new TapStatusMember.RunningTap(
                by, description, TimeUnit.NANOSECONDS.toSeconds(Math.max(0, leftNanos())), shown, dropped.sum());
    }
}

package io.millrace.proxy.stats.trace;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Spans that wait to be sent on.
 *
 * <p>Threading: any thread; nobody waits. Limits: {@value #MOST} of them, with 6 KiB of text each at most; what comes above that is dropped and
 * counted.
 */
public final class SpanQueue {

    static final int MOST = 4096;

    /** How many are told at once at most: as many as OpenTelemetry's own exporters tell. */
    public static final int BATCH = 512;

    private final ConcurrentLinkedQueue<Span> spans = new ConcurrentLinkedQueue<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final LongAdder dropped = new LongAdder();
    private final Runnable onBatch;

    /** @param onBatch called by who offers when {@value #BATCH} wait, which should be taken soon */
    public SpanQueue(Runnable onBatch) {
        this.onBatch = onBatch;
    }

    public void offer(Span span) {
        int now = waiting.incrementAndGet();
        if (now > MOST) {
            waiting.decrementAndGet();
            dropped.increment();
            return;
        }
        spans.add(span);
        if (now == BATCH) {
            onBatch.run();
        }
    }

    /** The spans that have waited longest, {@value #BATCH} at most. */
    public List<Span> take() {
        List<Span> taken = new ArrayList<>();
        while (taken.size() < BATCH) {
            Span next = spans.poll();
            if (next == null) {
                break;
            }
            taken.add(next);
        }
        waiting.addAndGet(-taken.size());
        return taken;
    }

    public LongAdder dropped() {
        return dropped;
    }
}

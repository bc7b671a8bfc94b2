package io.millrace.healthcheck.slow;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Hands out the few samples that the health loop wants of one endpoint.
 *
 * <p>Threading: any thread. It takes no lock and allocates nothing.
 */
@NullMarked
public final class EndpointSampler {

    final AtomicReference<@Nullable Sample> requests = new AtomicReference<>();

    /** The latency of the first response since the health loop has reset it to 0. */
    final AtomicLong servedInNanos = new AtomicLong();

    final AtomicBoolean asked = new AtomicBoolean();
    final AtomicBoolean tried = new AtomicBoolean();
    final LongAdder revoked = new LongAdder();
    final LongAdder inTime = new LongAdder();
    final LongAdder delayed = new LongAdder();
    final LongAdder later = new LongAdder();

    /** A sample for a request that has just been sent; null if none is wanted. */
    public @Nullable Sample sampleRequest() {
        if (!asked.get()) {
            asked.set(true);
        }
        return take(requests);
    }

    /** The application has responded to a client. An accepted connection does not show that. */
    public void served() {
        noteFirst(0);
    }

    /** The same for a request. */
    public void served(long tookNanos) {
        noteFirst(tookNanos);
        if (tookNanos <= QueueSigns.DELAYED_NANOS) {
            (tookNanos <= Sample.LATE_NANOS ? inTime : delayed).increment();
        } else {
            later.increment();
        }
    }

    /** A response that counted as {@link #served} has stalled or failed. */
    public void notServed() {
        revoked.increment();
    }

    private void noteFirst(long tookNanos) {
        if (servedInNanos.get() == 0) {
            servedInNanos.set(Math.max(1, tookNanos));
        }
    }

    private static @Nullable Sample take(AtomicReference<@Nullable Sample> unused) {
        Sample top = unused.get();
        return top != null && unused.compareAndSet(top, top.next) ? top : null;
    }
}

package io.millrace.healthcheck.slow;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/** An order to send one client request to an endpoint that it would not go to. Threading: any thread. */
@NullMarked
public final class Trial {

    /** What a trial may cost a request, least first. Only a client that would be lost pays more than {@link #LOW}. */
    public enum Cost {
        /** The request is safe and anonymous, and goes to its usual endpoint if the trial fails. */
        LOW,
        /** The request is important, or may have a cookie or a credential. */
        HIGH,
        /** The client belongs to another endpoint. */
        STICKY,
        HIGH_AND_STICKY,
        /** The request changes data or has a body, so its client gets whatever the trial gives. */
        UNREPEATABLE
    }

    /** Which requests a trial accepts. The workers call it. */
    interface Terms {
        /** The time for the trial of such a request; 0 if it may not be one. */
        long timeoutNanos(int kind, Cost cost);

        /** Whether a redirect counts as served. It may lead to a login, so it proves nothing against an endpoint that serves. */
        default boolean redirectServes(int kind, Cost cost) {
            return false;
        }
    }

    private final Terms terms;

    /** Whether it takes only every other request, since a suspect needs the rest to prove itself. */
    private final boolean comparison;

    private long timeoutNanos;
    final AtomicBoolean taken = new AtomicBoolean();
    private final Sample sample = new Sample(null);
    private final EndpointSampler target;

    Trial(EndpointSampler target, Terms terms, boolean comparison) {
        this.comparison = comparison;
        sample.trial = true;
        this.target = target;
        this.terms = terms;
    }

    boolean tryTake(int kind, Cost cost, long nowNanos) {
        boolean skipped = comparison && Long.bitCount(nowNanos * 0x9E3779B97F4A7C15L) % 2 != 0;
        long nanos = skipped || taken.get() ? 0 : terms.timeoutNanos(kind, cost);
        if (nanos == 0 || taken.getAndSet(true)) {
            return false;
        }
        timeoutNanos = nanos;
        sample.kind = kind;
        sample.cost = cost;
        return true;
    }

    public EndpointSampler target() {
        return target;
    }

    /** After this time the request is to leave the trial for its usual endpoint, if it can be sent again. */
    public long timeoutNanos() {
        return timeoutNanos;
    }

    public boolean redirectServes() {
        return terms.redirectServes(sample.kind, sample.cost);
    }

    /** The request that has taken the trial must end it. */
    public Sample sample() {
        return sample;
    }
}

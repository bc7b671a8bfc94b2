package io.millrace.healthcheck.slow;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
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

    /**
     * Which requests a trial accepts.
     *
     * @param waits for each kind; the workers call it
     * @param comparison whether it takes only every other request, since a suspect needs the rest to prove itself
     */
    record Terms(Kinds kinds, IntFunction<ClientWaits> waits, long sinceNanos, boolean comparison) {

        /** The wait for each further {@link Cost}. */
        private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

        /** For requests whose usual endpoints serve them. */
        static Terms harmless(Kinds kinds, long timeoutNanos, long sinceNanos, boolean comparison) {
            ClientWaits served = new ClientWaits(ClientWaits.Service.SERVED, timeoutNanos);
            return new Terms(kinds, kind -> served, sinceNanos, comparison);
        }

        boolean accept(int kind, Cost cost, long nowNanos) {
            long steps = (nowNanos - sinceNanos) / STEP_NANOS;
            int needed = switch (cost) {
                case LOW -> 0;
                case HIGH -> 1;
                case STICKY -> 2;
                case HIGH_AND_STICKY, UNREPEATABLE -> 3;
            };
            return kinds.contains(kind)
                    && steps >= needed
                    && waits.apply(kind).allows(cost)
                    && (!comparison || Long.bitCount(nowNanos * 0x9E3779B97F4A7C15L) % 2 == 0);
        }
    }

    final Terms terms;
    final AtomicBoolean taken = new AtomicBoolean();
    private final Sample sample = new Sample(null);
    private final EndpointSampler target;

    Trial(EndpointSampler target, Terms terms) {
        this.target = target;
        this.terms = terms;
    }

    public EndpointSampler target() {
        return target;
    }

    /** After this time a request of this kind is to leave the trial for its usual endpoint, if it can be sent again. */
    public long timeoutNanos(int kind) {
        return terms.waits().apply(kind).timeoutNanos();
    }

    /** Whether only a complete success counts as served, because it could move clients that are being served. */
    public boolean needsSuccess(int kind) {
        return terms.comparison() && !terms.waits().apply(kind).allows(Cost.HIGH);
    }

    /** The request that has taken the trial must end it. */
    public Sample sample() {
        return sample;
    }
}

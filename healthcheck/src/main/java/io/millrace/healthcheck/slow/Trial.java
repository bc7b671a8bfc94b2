package io.millrace.healthcheck.slow;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/** An order to send one client request to an endpoint that it would not go to. Threading: any thread. */
@NullMarked
public final class Trial {

    /** What a trial may cost a request, least first. The longer a trial waits, the more it accepts. */
    public enum Cost {
        LOW,
        /** The request is important or changes data. */
        HIGH,
        /** The client belongs to another endpoint. */
        STICKY,
        HIGH_AND_STICKY
    }

    /**
     * Which requests a trial accepts.
     *
     * @param stepNanos the wait for each further {@link Cost}
     * @param comparison whether it takes requests from a suspect, which must keep half of them to prove itself. Any other
     *     trial accepts all kinds in the end, because its own may never come again
     */
    record Terms(Kinds kinds, Cost most, long sinceNanos, long stepNanos, boolean comparison) {

        private static final int STEPS_TO_ANY_KIND = 15;

        boolean accept(int kind, Cost cost, long nowNanos) {
            long steps = (nowNanos - sinceNanos) / stepNanos;
            int needed = switch (cost) {
                case LOW -> 0;
                case HIGH -> 1;
                case STICKY -> 2;
                case HIGH_AND_STICKY -> 3;
            };
            if (cost.compareTo(most) > 0 || steps < needed) {
                return false;
            }
            return comparison
                    ? kinds.contains(kind) && Long.bitCount(nowNanos * 0x9E3779B97F4A7C15L) % 2 == 0
                    : kinds.contains(kind) || steps >= STEPS_TO_ANY_KIND;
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

    /** The request that has taken the trial must end it. */
    public Sample sample() {
        return sample;
    }
}

package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.Allowance;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/**
 * Extends a {@link LingeringClose} while an upload keeps coming. Many clients read the response only after they have
 * sent the whole request.
 *
 * <p>Time: counted in the 2 s periods of the close. It ends after 30 s, or after 4 to 6 s without data.
 *
 * <p>Limits: a connection needs one of its worker's slots, and asks once, when data arrives. Threading: that worker.
 */
@NullMarked
final class UploadDiscard {
    private static final int MAX_PERIODS = 15;
    private static final int MAX_QUIET_PERIODS = 3;

    private enum State {
        WAITING,
        DISCARDING,
        ENDED
    }

    private final Allowance slots;
    private final LongAdder overflows;
    private State state = State.WAITING;
    private int periods;
    private int periodsAtData;

    UploadDiscard(Allowance slots, LongAdder overflows) {
        this.slots = slots;
        this.overflows = overflows;
    }

    /** Data has arrived. Returns whether it is exempt from the byte limit of the close. */
    boolean onData() {
        if (state == State.WAITING) {
            state = slots.tryTake() ? State.DISCARDING : State.ENDED;
            if (state == State.ENDED) {
                overflows.increment();
            }
        }
        periodsAtData = periods;
        return state == State.DISCARDING;
    }

    /** A period has passed. Returns whether the connection gets another. */
    boolean onPeriodEnd() {
        periods++;
        return state == State.DISCARDING && periods < MAX_PERIODS && periods - periodsAtData < MAX_QUIET_PERIODS;
    }

    /** Frees the slot for good. Harmless when repeated. */
    void end() {
        if (state == State.DISCARDING) {
            slots.giveBack();
        }
        state = State.ENDED;
    }
}

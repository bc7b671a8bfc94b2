package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/** The concurrency limit of one endpoint. Threading: any thread. */
@NullMarked
public final class LearnedLimit {

    private volatile LimitState state = LimitState.UNKNOWN;

    public LimitState state(long nowNanos) {
        return state;
    }

    /** Continues from what another process, or an earlier endpoint at the same address, has learned. */
    public void restore(LimitState learned, long nowNanos) {
        state = learned;
    }

    /**
     * Whether the endpoint is still working off requests that it got before the limit took hold. Until then it is slow
     * because of load, and may answer nobody in time. This ends by itself, even if the endpoint never responds again.
     */
    public boolean backlogged(long nowNanos) {
        return state.enforced();
    }
}

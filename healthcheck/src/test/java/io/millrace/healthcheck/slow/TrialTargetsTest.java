package io.millrace.healthcheck.slow;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A trial goes only to an endpoint that is in the pool and may take traffic. */
class TrialTargetsTest implements SlowDetector.Pool {
    private final EndpointSampler suspect = new EndpointSampler();
    private final EndpointSampler backup = new EndpointSampler();
    private final SlowDetector detector = new SlowDetector(this, 0);
    private PoolSampler sampler;
    private boolean drained;
    private long nowNanos;

    @BeforeEach
    void letStickyRequestsHang() {
        apply(suspect);
        for (int i = 0; i < 200 && !suspectGetsTrials(); i++) {
            Sample sample = suspect.sampleRequest();
            if (sample != null) {
                sample.sent(1, true, nowNanos);
            }
            tick();
        }
        assertTrue(suspectGetsTrials());
    }

    @Test
    void aRemovedSuspectGetsNone() {
        apply(new EndpointSampler());
        tick();
        assertFalse(suspectGetsTrials());
    }

    @Test
    void aDrainedSuspectGetsNone() {
        drained = true;
        tick();
        assertFalse(suspectGetsTrials());
    }

    private void apply(EndpointSampler primary) {
        sampler = new PoolSampler(List.of(primary, backup), (member, now) -> PoolSampler.Pressure.NONE);
        detector.apply(
                sampler,
                List.of(new SlowDetector.Member("a1", "a", 0), new SlowDetector.Member("b1", "b", 1)),
                true,
                nowNanos);
    }

    private void tick() {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(250);
        detector.tick(nowNanos);
    }

    private boolean suspectGetsTrials() {
        return sampler.trials.stream().anyMatch(trial -> trial.target().equals(suspect));
    }

    @Override
    public boolean usable(int member) {
        return member != 0 || !drained;
    }

    @Override
    public void onEjected(int member, String reason, long sinceNanos, long atNanos) {}

    @Override
    public void onReturned(int member, String reason, long atNanos) {}
}

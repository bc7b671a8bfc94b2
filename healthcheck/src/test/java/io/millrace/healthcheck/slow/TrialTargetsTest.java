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
    void letRequestsHang() {
        apply(backup);
        for (int i = 0; i < 200 && !backupGetsTrials(); i++) {
            Sample sample = suspect.sampleRequest();
            if (sample != null) {
                sample.sent(1, 0, Trial.Cost.LOW, nowNanos);
            }
            tick();
        }
        assertTrue(backupGetsTrials());
    }

    @Test
    void aRemovedBackupGetsNone() {
        apply(new EndpointSampler());
        tick();
        assertFalse(backupGetsTrials());
    }

    @Test
    void aDrainedBackupGetsNone() {
        drained = true;
        tick();
        assertFalse(backupGetsTrials());
    }

    private void apply(EndpointSampler second) {
        sampler = new PoolSampler(List.of(suspect, second), (member, now) -> PoolSampler.Pressure.NONE);
        detector.apply(
                sampler,
                List.of(new SlowDetector.Member("a1", "a", 0), new SlowDetector.Member("b1", "b", 1)),
                true,
                nowNanos);
    }

    private void tick() {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(250);
        detector.tick(member -> true, nowNanos);
    }

    private boolean backupGetsTrials() {
        return sampler.trials.stream().anyMatch(trial -> trial.target().equals(backup));
    }

    @Override
    public boolean usable(int member) {
        return member != 1 || !drained;
    }

    @Override
    public void onEjected(int member, String reason, long sinceNanos, long atNanos) {}

    @Override
    public void onReturned(int member, String reason, long atNanos) {}
}

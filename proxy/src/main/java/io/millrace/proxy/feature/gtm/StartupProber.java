package io.millrace.proxy.feature.gtm;

import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A prober that discounts the failures of probes that began before the node had started.
 *
 * <p>Why: the target may be one of the node's own listeners, which are bound last.
 */
@NullMarked
record StartupProber(Prober prober, BooleanSupplier started) implements Prober {
    private static final ProbeResult TOO_EARLY =
            new ProbeResult(Outcome.INCONCLUSIVE, Layer.SELF, Reason.NOT_READY, "the node is starting");

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
        if (started.getAsBoolean()) {
            return prober.start(probe, target, listener);
        }
        return prober.start(
                probe, target, result -> listener.onResult(result.outcome() == Outcome.FAIL ? TOO_EARLY : result));
    }
}

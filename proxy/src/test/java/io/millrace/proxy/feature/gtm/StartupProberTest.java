package io.millrace.proxy.feature.gtm;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class StartupProberTest {
    @Test
    void aFailureCountsOnlyIfItsProbeBeganAfterTheStart() {
        List<Attempt.Listener> probes = new ArrayList<>();
        List<Outcome> outcomes = new ArrayList<>();
        AtomicBoolean started = new AtomicBoolean();
        StartupProber prober = new StartupProber(
                (probe, target, listener) -> {
                    probes.add(listener);
                    return null;
                },
                started::get);
        for (int i = 0; i < 3; i++) {
            started.set(i == 2);
            prober.start(new Probe.Tcp(), null, result -> outcomes.add(result.outcome()));
        }

        probes.get(0).onResult(ProbeResult.passed(Layer.L4));
        probes.get(1).onResult(ProbeResult.failed(Layer.L4, Reason.REFUSED, ""));
        probes.get(2).onResult(ProbeResult.failed(Layer.L4, Reason.REFUSED, ""));

        assertThat(outcomes).containsExactly(Outcome.PASS, Outcome.INCONCLUSIVE, Outcome.FAIL);
    }
}

package io.millrace.gtm.manager;

import static io.millrace.gtm.testing.TrafficSamples.ip;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.testing.TrafficSamples;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ResolvingProberTest {
    private static final String NAME = "lb.region.test";

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Map<String, KnownName> names = new HashMap<>();
    private final List<Target> probed = new ArrayList<>();
    private final List<Map<String, Set<InetAddress>>> forgotten = new ArrayList<>();
    private final ResolvingProber prober = new ResolvingProber(
            channel.eventLoop(),
            (probe, target, listener) -> {
                probed.add(target);
                listener.onResult(
                        target.address().getAddress().equals(ip("192.0.2.2"))
                                ? ProbeResult.passed(ProbeResult.Layer.L4)
                                : ProbeResult.failed(ProbeResult.Layer.L4, ProbeResult.Reason.REFUSED, ""));
                return null;
            },
            () -> names,
            forgotten::add);

    private ProbeResult.Outcome probe() {
        List<ProbeResult> results = new ArrayList<>();
        prober.start(new Probe.Tcp(), TrafficSamples.check(NAME, 443).target(), results::add);
        channel.runPendingTasks();
        assertThat(results).hasSize(1);
        return results.get(0).outcome();
    }

    @Test
    void aNameFailsOnlyOnceItsLookupHasFailed() {
        assertThat(probe()).isEqualTo(ProbeResult.Outcome.INCONCLUSIVE);
        names.put(NAME, new KnownName(List.of(), "no such name", 1));
        assertThat(probe()).isEqualTo(ProbeResult.Outcome.FAIL);
        names.put(NAME, new KnownName(List.of(ip("192.0.2.2")), "name server does not answer", 1));
        assertThat(probe()).as("the last known address").isEqualTo(ProbeResult.Outcome.PASS);
    }

    @Test
    void offersAFailedAddressToBeForgottenAtOnceAndWhenItsNameIsLost() {
        names.put(NAME, new KnownName(List.of(ip("192.0.2.1"), ip("192.0.2.2")), "", 0));
        Map<String, Set<InetAddress>> first = Map.of(NAME, Set.of(ip("192.0.2.1")));

        probe();
        probe();
        assertThat(forgotten).containsExactly(first);

        prober.forgetFailed();
        assertThat(forgotten).containsExactly(first, first);
    }

    @Test
    void movesOnFromAFailingAddressAndStaysWithAPassingOne() {
        names.put(NAME, new KnownName(List.of(ip("192.0.2.1"), ip("192.0.2.2")), "", 0));
        assertThat(List.of(probe(), probe(), probe()))
                .containsExactly(ProbeResult.Outcome.FAIL, ProbeResult.Outcome.PASS, ProbeResult.Outcome.PASS);
        assertThat(probed).extracting(Target::hostName).containsOnly(NAME);
    }
}

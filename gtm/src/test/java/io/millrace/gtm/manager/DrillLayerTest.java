package io.millrace.gtm.manager;

import static io.millrace.gtm.testing.TrafficSamples.SERVICE;
import static io.millrace.gtm.testing.TrafficSamples.config;
import static io.millrace.gtm.testing.TrafficSamples.pool;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.gtm.manager.TrafficEvent.Kind;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Prober;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A drill on the default pool of a policy with manual failback, in simulated time. */
final class DrillLayerTest {
    private static final String A = "192.0.2.1";
    private static final String B = "198.51.100.1";

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<TrafficEvent> events = new ArrayList<>();
    private final List<String> realFailures = new ArrayList<>();
    private String dead = "";
    private boolean forced;
    private long nowNanos;
    private TrafficManager manager;

    private static final class Answered implements Attempt {
        @Override
        public void expire() {}

        @Override
        public void cancel() {}
    }

    @BeforeEach
    void start() throws IOException {
        channel.freezeTime();
        Prober prober = (probe, target, listener) -> {
            ProbeResult result = dead.equals(target.address().getAddress().getHostAddress())
                    ? ProbeResult.failed(ProbeResult.Layer.L4, ProbeResult.Reason.REFUSED, "")
                    : ProbeResult.passed(ProbeResult.Layer.L4);
            channel.eventLoop().execute(() -> listener.onResult(result));
            return new Answered();
        };
        manager = new TrafficManager(
                new Wire(channel.eventLoop(), null, null), prober, () -> nowNanos, () -> Instant.EPOCH, 1, 100);
        manager.listen(events::addAll);
        AccessPolicy manual =
                new AccessPolicy("anyone", List.of(), List.of("a"), List.of("b"), Duration.ofMinutes(5), true);
        manager.prepare(config(List.of(pool("a", A), pool("b", B)), List.of(), manual))
                .commit();
        settle("");
    }

    @AfterEach
    void stop() {
        manager.close();
    }

    private void settle(String deadAddress) {
        dead = deadAddress;
        for (int tick = 0; tick < 500; tick++) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(10);
            channel.advanceTimeBy(10, TimeUnit.MILLISECONDS);
            channel.runPendingTasks();
        }
    }

    private void drill(boolean byProbes) {
        manager.setDrill(new AddressPoolDrill("test", Set.of("a"), byProbes, true, forced, realFailures::add));
    }

    private PoolRole role() {
        return manager.status().table().policies(SERVICE).get(0).role();
    }

    @Test
    void leavesNoVoteAndNoHold() {
        drill(false);
        assertThat(role()).isEqualTo(PoolRole.BACKUP);
        settle("");
        assertThat(manager.status().holds()).isEmpty();
        assertThat(manager.status().localResults().values()).allMatch(result -> result.health() == Health.UP);

        manager.setDrill(null);

        assertThat(role()).isEqualTo(PoolRole.DEFAULT);
        assertThat(events).extracting(TrafficEvent::kind).contains(Kind.FAILOVER, Kind.FAILBACK);
        assertThat(events).extracting(TrafficEvent::drill).containsOnly("test");
        assertThat(realFailures).isEmpty();
    }

    @Test
    void depthProbeWaitsForTheChecks() {
        drill(true);
        assertThat(role()).isEqualTo(PoolRole.DEFAULT);

        settle("");

        assertThat(role()).isEqualTo(PoolRole.BACKUP);
    }

    @Test
    void aRealFailureBeneathTheDrillIsReportedAndHolds() {
        drill(false);
        events.clear();
        settle(A);
        assertThat(events).singleElement().matches(event -> event.kind() == Kind.ADDRESS_DOWN && event.drill() == null);
        settle("");

        manager.setDrill(null);

        assertThat(role()).isEqualTo(PoolRole.BACKUP);
        assertThat(realFailures).isEmpty();
    }

    @Test
    void aPolicyWithNothingLeftFromTheStartIsReportedUnlessTheDrillIsForced() {
        settle(B);
        forced = true;
        drill(false);
        assertThat(realFailures).isEmpty();

        forced = false;
        drill(false);

        assertThat(realFailures).singleElement().asString().endsWith("has no other available address pool left");
    }

    @Test
    void aRealFailureOfTheBackupIsReported() {
        drill(false);

        settle(B);

        assertThat(realFailures).singleElement().asString().startsWith("in address pool b, " + B + " is down");
    }
}

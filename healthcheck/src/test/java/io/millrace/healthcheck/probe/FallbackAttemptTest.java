package io.millrace.healthcheck.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class FallbackAttemptTest {
    private static final ProbeResult PASSED = ProbeResult.passed(Layer.L4);
    private static final ProbeResult REFUSED = ProbeResult.failed(Layer.L4, Reason.REFUSED, "");
    private static final ProbeResult NO_SOURCE = SocketFailure.lacking("no source address");

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final Fallback fallback = Fallback.at(InetAddress.ofLiteral("2001:db8::1"), null);
    private final List<Attempt.Listener> started = new ArrayList<>();
    private final List<ProbeResult> results = new ArrayList<>();

    private static final class Connecting implements Attempt {
        @Override
        public void expire() {}

        @Override
        public void cancel() {}

        @Override
        public boolean isConnecting() {
            return true;
        }
    }

    private void start() {
        started.clear();
        InetSocketAddress own = new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 80);
        Target target = new Target(own, "db", null, Target.ProxyHeader.NONE, fallback);
        Prober prober = (_, _, listener) -> {
            started.add(listener);
            return new Connecting();
        };
        new FallbackAttempt(channel.eventLoop(), prober, new Probe.Tcp(), target, fallback, results::add).start();
    }

    @Test
    void aSlowAddressMovesUdpFlowsOnlyIfTheFallbackPassesFirst() {
        for (int winner : List.of(0, 1, 0)) {
            boolean before = fallback.isNeeded();
            start();
            channel.advanceTimeBy(Fallback.DELAY.toNanos(), TimeUnit.NANOSECONDS);
            channel.runScheduledPendingTasks();
            assertThat(started).hasSize(2);
            assertThat(fallback.isNeeded()).isEqualTo(before);
            started.get(winner).onResult(PASSED);
            assertThat(fallback.isNeeded()).isEqualTo(winner == 1);
        }
    }

    @Test
    void aHostWithoutThePreferredFamilyJudgesByTheFallback() {
        start();
        started.get(0).onResult(NO_SOURCE);
        started.get(1).onResult(REFUSED);
        start();
        started.get(0).onResult(NO_SOURCE);
        started.get(1).onResult(ProbeResult.failed(Layer.L4, Reason.UNREACHABLE, ""));
        assertThat(results).containsExactly(REFUSED, NO_SOURCE);
    }
}

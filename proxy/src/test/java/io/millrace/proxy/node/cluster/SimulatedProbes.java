package io.millrace.proxy.node.cluster;

import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Layer;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import io.millrace.proxy.backend.health.HealthNetwork;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The health checks' view of a {@link SimulatedSite} from one of its nodes. */
record SimulatedProbes(SimulatedSite site, int node, Wire wire) implements HealthNetwork {

    @Override
    public Attempt start(Probe probe, Target target, Attempt.Listener listener) {
        AtomicBoolean ended = new AtomicBoolean();
        Consumer<ProbeResult> end = result -> {
            if (!ended.getAndSet(true)) {
                listener.onResult(result);
            }
        };
        send(probe, target, ended, end);
        return new Attempt() {
            @Override
            public void expire() {
                end.accept(ProbeResult.failed(Layer.L4, Reason.TIMED_OUT, ""));
            }

            @Override
            public void cancel() {
                ended.set(true);
            }
        };
    }

    /** A lost SYN is sent again after a second, in a race with the timers that started with it. */
    private void send(Probe probe, Target target, AtomicBoolean ended, Consumer<ProbeResult> end) {
        ProbeResult result = site.connect(node, target.address().getAddress().getHostAddress());
        if (result != null) {
            ProbeResult seen = probe instanceof Probe.Reach ? ProbeResult.passed(Layer.L4) : result;
            site.after(SimulatedSite.STEP_MILLIS * (1 + site.random.nextInt(3)), () -> end.accept(seen));
        } else if (!ended.get()) {
            site.after(950 + site.random.nextInt(100), () -> send(probe, target, ended, end));
        }
    }

    @Override
    public boolean isLocal(InetAddress address) {
        return address.isLoopbackAddress() || address.getHostAddress().equals(SimulatedSite.address(node));
    }

    @Override
    public void forgetTrust(@Nullable Path caFile) {}

    @Override
    public void close() {}
}

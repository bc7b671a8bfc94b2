package io.millrace.proxy.config;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where and how often the agent of an endpoint is polled.
 *
 * @param address null for the address of the health check
 */
@NullMarked
public record AgentConfig(Probe.Agent probe, @Nullable InetAddress address, int port, CheckTiming timing) {

    /** The poll that goes with an endpoint's health check. It has neither TLS nor a PROXY header. */
    public Check beside(Target checked) {
        Target target = new Target(
                new InetSocketAddress(address == null ? checked.address().getAddress() : address, port),
                null,
                checked.source(),
                Target.ProxyHeader.NONE,
                address == null ? checked.fallback() : null);
        return new Check(probe, target, timing);
    }
}

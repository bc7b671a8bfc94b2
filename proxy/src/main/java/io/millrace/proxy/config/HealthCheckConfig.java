package io.millrace.proxy.config;

import io.millrace.healthcheck.probe.Fallback;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.healthcheck.probe.TlsMaterial;
import io.millrace.healthcheck.schedule.Check;
import io.millrace.healthcheck.verdict.CheckTiming;
import io.millrace.proxy.config.value.FileRef;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Supplier;

/**
 * What the endpoints of a pool are asked, how often, and where.
 *
 * @param address asked in place of the endpoint's own; null for the endpoint's own
 * @param port asked in place of the endpoint's own; 0 for the endpoint's own
 * @param source address that probes are sent from; null for any
 * @param caFile that the probe trusts; null for none, or for what the JDK trusts
 * @param inheritance what a check of an endpoint's own address and port takes from its pool; null for nothing
 * @param agent null for none
 */
public record HealthCheckConfig(
        Probe probe,
        CheckTiming timing,
        InetAddress address,
        int port,
        InetAddress source,
        ProxyHeader proxyHeader,
        FileRef caFile,
        CheckInheritance inheritance,
        AgentConfig agent) {

    /**
     * The check of one endpoint, whose address is known.
     *
     * @param poolTls the pool's current certificates; null for a pool without TLS
     */
    public Check of(EndpointConfig endpoint, Supplier<TlsMaterial> poolTls) {
        InetSocketAddress own = endpoint.address();
        InetSocketAddress asked =
                new InetSocketAddress(address == null ? own.getAddress() : address, port == 0 ? own.getPort() : port);
        Fallback fallback = address == null && source == null ? endpoint.fallback() : null;
        Probe sent = inheritance != null && asked.equals(own) ? inheritance.applyTo(probe, poolTls) : probe;
        return new Check(sent, new Target(asked, endpoint.hostName(), source, proxyHeader, fallback), timing);
    }
}

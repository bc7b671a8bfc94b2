package io.millrace.proxy.config;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.probe.Fallback;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.function.Predicate;

/**
 * One backend server, or all that a host name stands for.
 *
 * @param address port 1..65535; unresolved for a host name whose addresses are not known yet
 * @param hostName in lower case, that the address was or is to be resolved from; null for an address as it was written
 * @param resolve which of the addresses of a host name are endpoints
 * @param weight share of the traffic relative to the other endpoints of its tier, 0..256; 0 = no new traffic
 * @param state the stronger of its own and its zone's
 * @param ownState its own alone
 * @param healthCheck replaces the pool's health check for an endpoint that sets {@code check-port} or {@code agent}; else null
 * @param fallback the address of its host name in the other family; null for none
 * @param reportedDown whether the registry that it was discovered in reports it as failing
 * @param cookie its value in the pool's affinity cookie; null for a signed one
 * @param allowed the addresses that an untrusted host name may have; null for a trusted one
 */
public record EndpointConfig(
        InetSocketAddress address,
        String hostName,
        Resolve resolve,
        int weight,
        AdminState state,
        AdminState ownState,
        HealthCheckConfig healthCheck,
        Fallback fallback,
        boolean reportedDown,
        String cookie,
        Predicate<InetAddress> allowed) {

    /** The most endpoints that an untrusted host name becomes. */
    public static final int MAX_UNTRUSTED_ADDRESSES = 16;

    /** The host name as TLS needs it, without a final dot; null for an address. */
    public String serverName() {
        return hostName == null ? null : withoutFinalDot(hostName);
    }

    public static String withoutFinalDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /** This endpoint at one of the addresses of its host name. */
    public EndpointConfig at(InetAddress known) {
        return copy(new InetSocketAddress(known, address.getPort()), null);
    }

    public EndpointConfig with(Fallback other) {
        return copy(address, other);
    }

    private EndpointConfig copy(InetSocketAddress otherAddress, Fallback otherFallback) {
        return new EndpointConfig(
                otherAddress,
                hostName,
                resolve,
                weight,
                state,
                ownState,
                healthCheck,
                otherFallback,
                reportedDown,
                cookie,
                allowed);
    }
}

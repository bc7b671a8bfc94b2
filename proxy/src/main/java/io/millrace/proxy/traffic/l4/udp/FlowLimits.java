package io.millrace.proxy.traffic.l4.udp;

/**
 * How many flows one table may hold.
 *
 * @param flows in all, at least 1
 * @param flowsPerSource of one client, at least 1; a client is an IPv4 address or an IPv6 network of 64 bits, since that is what
 *     one host has to choose addresses from
 */
public record FlowLimits(int flows, int flowsPerSource) {
    public FlowLimits {
        if (flows < 1 || flowsPerSource < 1) {
            throw new IllegalArgumentException("limits below 1: " + flows + ", " + flowsPerSource);
        }
    }
}

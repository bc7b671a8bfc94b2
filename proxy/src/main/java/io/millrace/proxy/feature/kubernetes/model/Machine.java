package io.millrace.proxy.feature.kubernetes.model;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a translation knows of this machine.
 *
 * @param bindProblems why a listener of a Gateway cannot be opened, by its binds
 * @param serviceRefusals why this node, as the holder of the Lease, cannot write the Service of a Gateway
 */
@NullMarked
public record Machine(
        Set<InetAddress> addresses,
        Map<Binds, String> bindProblems,
        Map<GatewayService.Owner, String> serviceRefusals) {

    /** The sockets of one listener. */
    public record Binds(List<InetSocketAddress> addresses, boolean isUdp) {}
}

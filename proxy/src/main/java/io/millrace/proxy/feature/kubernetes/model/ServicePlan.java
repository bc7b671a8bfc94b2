package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The Services that Gateways should have.
 *
 * @param published the Service whose settings they inherit
 * @param wanted the public ports of each Gateway; none to leave the ports of its Service as they are
 * @param addresses the IP address to request, for the Gateways that lack the one they ask for
 * @param reservedPorts those that the configuration file and other Gateways bind
 */
@NullMarked
public record ServicePlan(
        ObjectKey published,
        KubernetesConfig.GatewayServices settings,
        Map<GatewayService.Owner, Set<Port>> wanted,
        Map<GatewayService.Owner, String> addresses,
        List<GatewayService> existing,
        Set<Integer> reservedPorts) {}

package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** The features in the status of the GatewayClass, by their names in the Gateway API. */
@NullMarked
final class SupportedFeatures {

    private static final List<String> GENERAL = List.of(
            "Gateway",
            "ReferenceGrant",
            "HTTPRoute",
            "GRPCRoute",
            "TLSRoute",
            "TCPRoute",
            "UDPRoute",
            "BackendTLSPolicy",
            "BackendTLSPolicySANValidation",
            "GRPCRouteNamedRouteRule",
            "GatewayPort8080",
            "GatewayHTTPListenerIsolation",
            "GatewayAddressEmpty");
    private static final List<String> OF_HTTP_ROUTES = List.of(
            "DestinationPortMatching",
            "QueryParamMatching",
            "MethodMatching",
            "ResponseHeaderModification",
            "PortRedirect",
            "SchemeRedirect",
            "PathRedirect",
            "HostRewrite",
            "PathRewrite",
            "RequestMirror",
            "RequestPercentageMirror",
            "RequestTimeout",
            "BackendTimeout",
            "ParentRefPort",
            "BackendProtocolH2C",
            "BackendProtocolWebSocket",
            "NamedRouteRule",
            "CORS",
            "303RedirectStatusCode",
            "307RedirectStatusCode",
            "308RedirectStatusCode");

    private SupportedFeatures() {}

    /** Sorted, as the specification requires. */
    static List<String> of(KubernetesConfig settings) {
        Set<String> names = new TreeSet<>(GENERAL);
        OF_HTTP_ROUTES.forEach(name -> names.add("HTTPRoute" + name));
        if (!settings.addresses().isEmpty()) {
            names.add("GatewayStaticAddresses");
        }
        return List.copyOf(names);
    }
}

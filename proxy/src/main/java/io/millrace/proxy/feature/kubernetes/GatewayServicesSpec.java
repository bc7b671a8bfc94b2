package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of the section {@code kubernetes.gateway-services}. */
@NullMarked
final class GatewayServicesSpec {

    private static final Key<Integer> MAX = Key.withDefault(
            "max",
            Scalars.whole(0, 1000),
            "32",
            "No Service is created beyond this number. One namespace gets at most three quarters of what the others leave");
    private static final Key<List<Located<String>>> SKIP_ANNOTATIONS = Key.optional(
            "skip-annotations",
            ListType.of(
                    "names", Scalars.text("the name of an annotation", 317, "[A-Za-z0-9./_-]+", text -> text), 0, 64),
            "none",
            "Annotations of publish-service that the Service of a Gateway can do without");
    private static final Key<Boolean> REQUEST_ADDRESSES = Key.withDefault(
            "request-addresses",
            Scalars.bool(),
            "true",
            "Ask the load balancer for the IP address in a Gateway's spec.addresses");

    static final Key<Values> KEY = Key.optional(
            "gateway-services",
            new Section(List.of(MAX, SKIP_ANNOTATIONS, REQUEST_ADDRESSES)),
            "none",
            "Create a Service for each Gateway that cannot share publish-service");

    private GatewayServicesSpec() {}

    static KubernetesConfig.@Nullable GatewayServices build(
            @Nullable Values keys, Values defaults, List<Values> ingressListeners) {
        return keys == null
                ? null
                : new KubernetesConfig.GatewayServices(
                        keys.of(MAX),
                        keys.items(SKIP_ANNOTATIONS).stream()
                                .map(Located::value)
                                .toList(),
                        keys.of(REQUEST_ADDRESSES),
                        inherit(defaults, ingressListeners));
    }

    /** A tenant decides whether its Gateway gets a Service, so that must not remove a guard of the Ingress listeners. */
    private static Map<Protocol, Fragments.Defaults> inherit(Values defaults, List<Values> listeners) {
        Map<Protocol, Fragments.Defaults> byProtocol = new EnumMap<>(Protocol.class);
        for (Protocol protocol :
                List.of(Protocol.HTTP, Protocol.HTTPS, Protocol.TLS_PASSTHROUGH, Protocol.TCP, Protocol.UDP)) {
            Protocol alike = protocol == Protocol.HTTP ? protocol : Protocol.HTTPS;
            Values model = listeners.stream()
                    .min(Comparator.comparing(each -> each.of(ListenerSpec.PROTOCOL) != alike))
                    .orElse(Values.NONE);
            if (protocol.speaksHttp() || !checksRequests(Fragments.listener("", List.of(), alike, model))) {
                byProtocol.put(
                        protocol,
                        Fragments.Defaults.ofListeners(defaults.over(Fragments.inheritable(model, protocol))));
            }
        }
        return byProtocol;
    }

    private static boolean checksRequests(ListenerConfig listener) {
        return listener.tls().clientAuth() != null
                || listener.policies().all().stream().anyMatch(PolicyConfig::protects)
                || !FileRoutes.beforeCluster(listener).isEmpty();
    }
}

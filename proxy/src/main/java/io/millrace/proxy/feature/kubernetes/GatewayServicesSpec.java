package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of the section {@code kubernetes.gateway-services}. */
@NullMarked
final class GatewayServicesSpec {

    private static final Key<Integer> MAX = Key.withDefault(
            "max",
            Scalars.whole(0, 1000),
            "16",
            "No Service is created beyond this number. One namespace gets at most three quarters of what the others leave");
    private static final Key<List<Located<String>>> SKIP_ANNOTATIONS = Key.optional(
            "skip-annotations",
            ListType.of(
                    "names", Scalars.text("the name of an annotation", 317, "[A-Za-z0-9./_-]+", text -> text), 0, 64),
            "none",
            "Further annotations of publish-service that are not copied, because they belong to one load balancer");

    static final Key<Values> KEY = Key.optional(
            "gateway-services",
            new Section(List.of(MAX, SKIP_ANNOTATIONS)),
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
                        inherit(defaults, ingressListeners, Protocol.HTTP),
                        inherit(defaults, ingressListeners, Protocol.HTTPS));
    }

    /** The load balancers are set up alike, so the listeners behind them must identify and admit clients alike. */
    private static Fragments.Defaults inherit(Values defaults, List<Values> listeners, Protocol protocol) {
        Values model = listeners.stream()
                .min(Comparator.comparing(each -> each.of(ListenerSpec.PROTOCOL) != protocol))
                .orElse(Values.NONE);
        Values inherited = Values.NONE;
        for (Key<?> key : List.of(ListenerSpec.PROXY_PROTOCOL, ListenerSpec.FORWARDED, ListenerSpec.ACCESS)) {
            inherited = copy(key, model, inherited);
        }
        return Fragments.Defaults.ofListeners(defaults.over(inherited));
    }

    private static <T> Values copy(Key<T> key, Values from, Values to) {
        return from.says(key) ? to.with(key, from.located(key)) : to;
    }
}

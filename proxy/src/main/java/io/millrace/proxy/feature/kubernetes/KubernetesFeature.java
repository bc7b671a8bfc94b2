package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Listeners, routes and pools from the Ingresses and Gateway API objects of a cluster. */
@NullMarked
public final class KubernetesFeature implements Feature {

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(KubernetesSpec.KEY) : List.of();
    }

    @Override
    public Key<?> standaloneKey() {
        return KubernetesSpec.KEY;
    }

    @Override
    public Key<?> routingKey() {
        return KubernetesSpec.KEY;
    }

    @Override
    public List<String> routedListeners(Values root) {
        return KubernetesSpec.ingressListeners(root).stream()
                .map(Located::value)
                .toList();
    }

    @Override
    public void check(Values root, Reading reading) {
        KubernetesSpec.check(root, reading);
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return KubernetesSpec.build(root);
    }

    @Override
    public List<String> summary(Config config) {
        KubernetesConfig settings = config.find(KubernetesConfig.class);
        return settings == null ? List.of() : List.of("Kubernetes class " + settings.className());
    }

    @Override
    public List<String> explain(Config config, ListenerConfig listener) {
        KubernetesConfig settings = config.find(KubernetesConfig.class);
        return settings != null && settings.ingress().listeners().containsKey(listener.name())
                ? List.of("note      routes from Kubernetes are added at run time, and are not shown")
                : List.of();
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeKubernetes(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new KubernetesStatusMember();
    }
}

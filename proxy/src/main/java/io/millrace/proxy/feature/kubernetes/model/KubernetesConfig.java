package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.discovery.RegistryServer;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The section {@code kubernetes}.
 *
 * @param server null outside a pod, if none is set
 * @param namespace of the Lease
 * @param addresses those that Gateways can get; empty if they share the node's
 */
@NullMarked
public record KubernetesConfig(
        String className,
        @Nullable RegistryServer server,
        String namespace,
        @Nullable ObjectKey publishService,
        IngressConfig ingress,
        List<InetAddress> addresses,
        Fragments.Defaults poolDefaults,
        Fragments.Defaults listenerDefaults) {

    public static final String CONTROLLER = "millrace.io/controller";

    /**
     * The section {@code kubernetes.ingress}.
     *
     * @param listeners the path form of each listener, by its name; empty if Ingresses are not served
     * @param maxBodies the {@code max-body} of the listeners that set one
     * @param authPools pools of the file, by the auth-url that selects them
     */
    public record IngressConfig(
            Map<String, PathForm> listeners,
            @Nullable ObjectKey defaultCertificate,
            Map<String, Long> maxBodies,
            Map<String, String> authPools) {}
}

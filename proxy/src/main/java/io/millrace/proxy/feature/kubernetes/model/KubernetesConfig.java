package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.WarmUpMode;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.discovery.RegistryServer;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
        Set<String> externalNames,
        @Nullable GatewayServices gatewayServices,
        Fragments.Defaults poolDefaults,
        Fragments.Defaults listenerDefaults)
        implements WarmUpMode.Standby {

    public static final String CONTROLLER = "millrace.io/controller";

    /**
     * The section {@code kubernetes.gateway-services}.
     *
     * @param listeners the settings of the listeners behind such a Service, for each protocol that they may have
     */
    public record GatewayServices(
            int max,
            List<String> skipAnnotations,
            boolean requestAddresses,
            Map<Protocol, Fragments.Defaults> listeners) {}

    /**
     * The section {@code kubernetes.ingress}.
     *
     * @param listeners the path form of each listener, by its name; empty if Ingresses are not served
     * @param maxBodies the {@code max-body} of the listeners that set one
     * @param authPools pools of the file, by the auth-url that selects them
     * @param sharedLogins the Services that any namespace may ask, by {@link ServiceUrl#canonical} auth-url
     * @param hosts the namespaces for each name, {@code *.suffix} or {@code *}
     */
    public record IngressConfig(
            Map<String, PathForm> listeners,
            @Nullable ObjectKey defaultCertificate,
            Map<String, Long> maxBodies,
            Map<String, String> authPools,
            Map<String, ServiceUrl> sharedLogins,
            Map<String, Set<String>> hosts) {

        /** Those of the most specific entry for a rule's host, which may be empty; null if no entry covers it. */
        public @Nullable Set<String> namespacesOf(String host) {
            Set<String> found = hosts.get(host);
            for (int dot = host.indexOf('.'); found == null && dot >= 0; dot = host.indexOf('.', dot + 1)) {
                found = hosts.get("*" + host.substring(dot));
            }
            return found == null ? hosts.get("*") : found;
        }

        public boolean allows(String host, String namespace) {
            Set<String> listed = namespacesOf(host);
            return listed == null || listed.contains(namespace) || listed.contains("*");
        }
    }
}

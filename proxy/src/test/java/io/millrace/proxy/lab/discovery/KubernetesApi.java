package io.millrace.proxy.lab.discovery;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.kubernetes.ApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A kube-apiserver with {@code examples/kubernetes/rbac.yaml} in the namespace {@code prod}.
 * No controller runs, so this class writes the EndpointSlices: one for each zone.
 */
final class KubernetesApi implements ServiceRegistry, AutoCloseable {
    static final String NAMESPACE = "prod";

    private static final String SLICE = """
            apiVersion: discovery.k8s.io/v1
            kind: EndpointSlice
            metadata:
              name: shop-%s
              labels: { kubernetes.io/service-name: shop }
            addressType: IPv4
            ports: [ { name: metrics, port: 9100 }, { name: http, port: %d } ]
            endpoints: [ %s ]
            """;
    private static final String ENDPOINT =
            "{ addresses: [ %s ], zone: %s, conditions: { ready: %b, serving: %b, terminating: %b } }";

    private final Map<ServiceInstance, State> instances = new LinkedHashMap<>();
    private final ApiServer server;

    /** Writes the {@code token} of the example's ServiceAccount and the server's {@code ca.pem} into the directory. */
    KubernetesApi(Path directory) throws IOException {
        server = new ApiServer(directory);
        server.createNamespace(NAMESPACE);
        server.apply(NAMESPACE, Files.readString(Path.of("../examples/kubernetes/rbac.yaml")));
        Files.writeString(directory.resolve("token"), server.token(NAMESPACE, "millrace"));
    }

    @Override
    public void start() throws IOException {
        server.start();
    }

    @Override
    public void announce(ServiceInstance instance, State state) {
        instances.put(instance, state);
        String endpoints = instances.entrySet().stream()
                .filter(each -> each.getKey().zone().equals(instance.zone()) && each.getValue() != State.REMOVED)
                .map(each -> ENDPOINT.formatted(
                        each.getKey().host(),
                        instance.zone(),
                        each.getValue() == State.READY,
                        each.getValue() != State.NOT_READY,
                        each.getValue() == State.TERMINATING))
                .collect(Collectors.joining(", "));
        server.apply(NAMESPACE, SLICE.formatted(instance.zone(), ServiceInstance.PORT, endpoints));
    }

    @Override
    public ChildProcess process() {
        return server.process();
    }

    @Override
    public void close() {
        server.close();
    }
}

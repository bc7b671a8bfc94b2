package io.millrace.proxy.lab.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A kube-apiserver with etcd and RBAC, and the manifests of {@code examples/kubernetes} in the namespace {@code prod}.
 * No controller runs, so this class writes the EndpointSlices: one for each zone.
 */
final class KubernetesApi implements ServiceRegistry, AutoCloseable {
    static final String NAMESPACE = "prod";
    static final int PORT = 6443;
    static final String URL = "https://127.0.0.1:" + PORT;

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
    private final Map<String, JsonNode> example = new HashMap<>();
    private final JsonApi admin = new JsonApi(URL, UUID.randomUUID().toString());
    private final Path directory;
    private final ChildProcess etcd;
    private ChildProcess process;

    KubernetesApi(Path directory) throws IOException {
        this.directory = directory;
        Certificates.write(directory, "apiserver", Certificates.ecdsa("127.0.0.1", ExamplePod.GATEWAY));
        Certificates.write(directory, "signer", Certificates.ecdsa("signer"));
        Files.writeString(directory.resolve("users.csv"), admin.token() + ",admin,admin,system:masters\n");
        etcd = Shell.HOST.start("exec \"$1\" --data-dir \"$2\"", Programs.etcd(), directory.resolve("etcd"));
        start();
        // The label makes the server warn of a pod template that breaks the strictest Pod Security Standard.
        admin.call("POST", "/api/v1/namespaces", """
                { "metadata": { "name": "%s", "labels": { "pod-security.kubernetes.io/warn": "restricted" } } }
                """.formatted(NAMESPACE));
        applyExample();
        writeServiceAccount();
    }

    @Override
    public void start() throws IOException {
        process = Shell.HOST.start("""
                cd "$2"
                exec "$1" --etcd-servers=http://127.0.0.1:2379 --secure-port="$3" --advertise-address=127.0.0.1 \
                    --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 \
                    --tls-cert-file=apiserver.pem --tls-private-key-file=apiserver.key \
                    --authorization-mode=RBAC --token-auth-file=users.csv --service-account-issuer=https://lab.test \
                    --service-account-key-file=signer.pem --service-account-signing-key-file=signer.key
                """, Programs.kubeApiserver(), directory, PORT);
        admin.awaitOk("/readyz", process);
    }

    private void applyExample() throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.list(Path.of("..", "examples", "kubernetes"))) {
            files = all.filter(file -> file.toString().endsWith(".yaml")).toList();
        }
        for (Path file : files) {
            for (String manifest : Files.readString(file).split("(?m)^---\n", -1)) {
                HttpResponse<String> response = apply(manifest);
                JsonNode object = JsonApi.parse(JsonApi.body(response));
                assertThat(response.headers().allValues("Warning"))
                        .as("warnings for %s", file)
                        .isEmpty();
                example.put(
                        object.get("kind").asText() + "/"
                                + object.at("/metadata/name").asText(),
                        object);
            }
        }
    }

    /** Writes the files that a kubelet gives to the pods of the example. */
    private void writeServiceAccount() throws IOException {
        String name = example("Deployment/millrace")
                .at("/spec/template/spec/serviceAccountName")
                .asText();
        String issued =
                admin.call("POST", "/api/v1/namespaces/" + NAMESPACE + "/serviceaccounts/" + name + "/token", "{}");
        Path files = Files.createDirectory(serviceAccount());
        Files.writeString(
                files.resolve("token"),
                JsonApi.parse(issued).at("/status/token").asText());
        Files.writeString(files.resolve("ca.crt"), Certificates.authority().getCertificatePEM());
        Files.writeString(files.resolve("namespace"), NAMESPACE);
    }

    /** The directory with the {@code token}, {@code ca.crt} and {@code namespace} of the example's ServiceAccount. */
    Path serviceAccount() {
        return directory.resolve("serviceaccount");
    }

    /** An object of the example as the server has stored it, by KIND/NAME. */
    JsonNode example(String name) {
        assertThat(example).containsKey(name);
        return example.get(name);
    }

    /** A server-side apply with strict field validation. */
    HttpResponse<String> apply(String manifest) {
        String version = value(manifest, "apiVersion: ");
        String path = "/%s/%s/namespaces/%s/%ss/%s?fieldManager=lab&fieldValidation=Strict"
                .formatted(
                        version.contains("/") ? "apis" : "api",
                        version,
                        NAMESPACE,
                        value(manifest, "kind: ").toLowerCase(Locale.ROOT),
                        value(manifest, "  name: "));
        return admin.send("PATCH", path, "application/apply-patch+yaml", manifest);
    }

    private static String value(String manifest, String key) {
        return manifest.lines()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .orElseThrow()
                .substring(key.length());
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
        JsonApi.body(apply(SLICE.formatted(instance.zone(), ServiceInstance.PORT, endpoints)));
    }

    @Override
    public ChildProcess process() {
        return process;
    }

    /** Kills the API server, whose graceful shutdown waits for open connections. */
    @Override
    public void close() {
        ProcessHandle.of(process.pid()).filter(handle -> process.alive()).ifPresent(ProcessHandle::destroyForcibly);
        process.close();
        etcd.close();
    }
}

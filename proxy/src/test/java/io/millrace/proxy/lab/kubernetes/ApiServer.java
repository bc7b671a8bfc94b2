package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** A kube-apiserver with etcd and RBAC, and its administrator's client. It needs a network namespace of its own. */
public final class ApiServer implements AutoCloseable {
    static final int PORT = 6443;
    public static final String URL = "https://127.0.0.1:" + PORT;

    private final JsonApi admin = new JsonApi(URL, UUID.randomUUID().toString());
    private final Path directory;
    private final ChildProcess etcd;
    private ChildProcess process;

    /** Writes {@code ca.pem} and the administrator's {@code kubeconfig} into the directory. */
    public ApiServer(Path directory) throws IOException {
        this.directory = directory;
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.write(directory, "apiserver", Certificates.ecdsa("127.0.0.1", Kubelet.NODE_ADDRESS));
        Certificates.write(directory, "signer", Certificates.ecdsa("signer"));
        Files.writeString(directory.resolve("users.csv"), admin.token() + ",admin,admin,system:masters\n");
        Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                clusters: [ { name: lab, cluster: { server: "%s", certificate-authority: ca.pem } } ]
                users: [ { name: admin, user: { token: "%s" } } ]
                contexts: [ { name: lab, context: { cluster: lab, user: admin } } ]
                current-context: lab
                """.formatted(URL, admin.token()));
        Files.writeString(directory.resolve("audit.yaml"), """
                apiVersion: audit.k8s.io/v1
                kind: Policy
                omitStages: [ RequestReceived ]
                rules: [ { level: Metadata, userGroups: [ "system:serviceaccounts" ] } ]
                """);
        etcd = Shell.HOST.start(
                "exec \"$1\" --unsafe-no-fsync --data-dir \"$2\"", Programs.etcd(), directory.resolve("etcd"));
        start();
    }

    /** Starts the server with the data that it had, and waits until it serves. */
    public void start() throws IOException {
        process = Shell.HOST.start("""
                cd "$2"
                exec "$1" --etcd-servers=http://127.0.0.1:2379 --secure-port="$3" --advertise-address=127.0.0.1 \
                    --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 \
                    --tls-cert-file=apiserver.pem --tls-private-key-file=apiserver.key \
                    --authorization-mode=RBAC --token-auth-file=users.csv --service-account-issuer=https://lab.test \
                    --service-account-key-file=signer.pem --service-account-signing-key-file=signer.key \
                    --audit-policy-file=audit.yaml --audit-log-path=audit.log
                """, Programs.kubeApiserver(), directory, PORT);
        admin.awaitOk("/readyz", process);
    }

    public ChildProcess process() {
        return process;
    }

    public void createNamespace(String name) {
        apply("", "{ apiVersion: v1, kind: Namespace, metadata: { name: %s } }".formatted(name));
    }

    public void apply(String defaultNamespace, String yaml) {
        Manifests.parse(yaml).forEach(object -> apply(defaultNamespace, object));
    }

    /** A server-side apply with strict field validation. */
    void apply(String defaultNamespace, JsonNode object) {
        String path = Manifests.path(object, defaultNamespace) + "?fieldManager=lab&force=true&fieldValidation=Strict";
        JsonApi.body(admin.send("PATCH", path, "application/apply-patch+yaml", object.toString()));
    }

    /** Sends a YAML mapping as a merge patch, and a list as a JSON patch. */
    void patch(String path, String yaml) {
        JsonNode patch = Manifests.parse(yaml).get(0);
        String type = patch.isArray() ? "application/json-patch+json" : "application/merge-patch+json";
        JsonApi.body(admin.send("PATCH", path, type, patch.toString()));
    }

    JsonNode post(String path, String yaml) {
        return JsonApi.parse(
                admin.call("POST", path, Manifests.parse(yaml).get(0).toString()));
    }

    JsonNode get(String path) {
        return admin.get(path);
    }

    /** Deletes the object if it exists. */
    void delete(String path) {
        assertThat(admin.send("DELETE", path, "application/json", "").statusCode())
                .as(path)
                .isIn(200, 202, 404);
    }

    public String token(String namespace, String serviceAccount) {
        return post(
                        "/api/v1/namespaces/" + namespace + "/serviceaccounts/" + serviceAccount + "/token",
                        "{ spec: { expirationSeconds: 86400 } }")
                .at("/status/token")
                .asText();
    }

    /** The calls of all service accounts so far, such as {@code patch ingresses/status 200}. */
    List<String> auditLog() throws IOException {
        String log = Files.readString(directory.resolve("audit.log"));
        return log.substring(0, log.lastIndexOf('\n') + 1)
                .lines()
                .map(JsonApi::parse)
                .map(call -> call.get("verb").asText() + " "
                        + call.at("/objectRef/resource").asText()
                        + (call.path("objectRef").has("subresource") ? "/" : "")
                        + call.at("/objectRef/subresource").asText()
                        + " " + call.at("/responseStatus/code"))
                .toList();
    }

    /** Kills the API server, whose graceful shutdown waits for open connections. */
    @Override
    public void close() {
        ProcessHandle.of(process.pid()).filter(handle -> process.alive()).ifPresent(ProcessHandle::destroyForcibly);
        process.close();
        etcd.close();
    }
}

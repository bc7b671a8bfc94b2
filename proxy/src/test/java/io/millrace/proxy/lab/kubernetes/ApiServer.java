package io.millrace.proxy.lab.kubernetes;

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
public final class ApiServer extends ApiClient implements AutoCloseable {
    static final int PORT = 6443;
    public static final String URL = "https://127.0.0.1:" + PORT;

    private final Path directory;
    private final ChildProcess etcd;
    private ChildProcess process;

    /** Writes {@code ca.pem} and the administrator's {@code kubeconfig} into the directory. */
    public ApiServer(Path directory) throws IOException {
        super(new JsonApi(URL, UUID.randomUUID().toString()));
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

    /** The calls of all service accounts so far, such as {@code patch ingresses/status 200}. */
    List<String> auditLog() throws IOException {
        String log = Files.readString(directory.resolve("audit.log"));
        return log.substring(0, log.lastIndexOf('\n') + 1)
                .lines()
                .map(JsonApi::parse)
                .map(call -> call.get("verb").asString() + " "
                        + call.at("/objectRef/resource").asString()
                        + (call.path("objectRef").has("subresource") ? "/" : "")
                        + call.at("/objectRef/subresource").asString()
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

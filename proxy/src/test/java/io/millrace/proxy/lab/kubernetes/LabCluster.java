package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * A real API server and controller manager, a stand-in for the kubelets, and a namespace for the chart that enforces the
 * restricted Pod Security Standard.
 *
 * <p>Ownership: only for tests under {@code OwnNetwork}, which ends all its processes.
 */
record LabCluster(ApiServer api, Kubelet kubelet, Helm helm) {
    static final String CLASS = "millrace";
    static final String CONTROLLER = "millrace.io/controller";
    /** What the stand-in for a cloud's load balancer reports for the chart's Service. Nothing listens there. */
    static final String PUBLISHED_ADDRESS = "192.0.2.80";

    static void skipWithoutPrograms() {
        Programs.etcd();
        Programs.kubeApiserver();
        Programs.kubeControllerManager();
        Programs.helm();
    }

    static LabCluster start(Path directory) throws Exception {
        assertThat(Shell.HOST.run("ip route show default")).as("a route out").isEmpty();
        ApiServer api = new ApiServer(directory);
        Shell.HOST.start("""
                cd "$2"
                exec "$1" --kubeconfig=kubeconfig --root-ca-file=ca.pem --leader-elect=false --secure-port=0 \
                    --controllers=deployment,replicaset,endpointslice,serviceaccount,root-ca-cert-publisher,disruption \
                    >controller-manager.log 2>&1
                """, Programs.kubeControllerManager(), directory);
        api.createNamespace(Helm.NAMESPACE);
        api.patch(
                "/api/v1/namespaces/" + Helm.NAMESPACE,
                "metadata: { labels: { pod-security.kubernetes.io/enforce: restricted } }");
        eventually(() -> api.get("/api/v1/namespaces/" + Helm.NAMESPACE + "/configmaps/kube-root-ca.crt"));
        return new LabCluster(api, new Kubelet(api, directory), new Helm(directory));
    }

    /** Installs or upgrades the chart, and waits for its pods. */
    void install(String values) throws Exception {
        helm.run("upgrade --install", values);
        api.patch(
                "/api/v1/namespaces/%s/services/%s/status".formatted(Helm.NAMESPACE, Helm.RELEASE),
                "status: { loadBalancer: { ingress: [ { ip: %s } ] } }".formatted(PUBLISHED_ADDRESS));
        awaitRollouts();
    }

    /** Plays the kubelet until every Deployment has exactly its current pods, all ready. */
    void awaitRollouts() throws Exception {
        eventually(() -> {
            List<String> unsettled = kubelet.sync();
            assertThat(unsettled).as("pods that start or stop").isEmpty();
            int wanted = 0;
            for (JsonNode deployment : api.get("/apis/apps/v1/deployments").get("items")) {
                JsonNode status = deployment.get("status");
                int replicas = deployment.at("/spec/replicas").asInt();
                assertThat(status.path("observedGeneration")).isEqualTo(deployment.at("/metadata/generation"));
                assertThat(Stream.of("replicas", "updatedReplicas", "readyReplicas")
                                .map(count -> status.path(count).asInt()))
                        .as("%s: %s", Manifests.name(deployment), status)
                        .containsOnly(replicas);
                wanted += replicas;
            }
            assertThat(kubelet.podCount()).isEqualTo(wanted);
        });
    }
}

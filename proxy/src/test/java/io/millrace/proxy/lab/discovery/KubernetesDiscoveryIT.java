package io.millrace.proxy.lab.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Nodes follow a real kube-apiserver, with the rights that {@code examples/kubernetes} gives them. */
@Tag("discovery")
@ExtendWith(OwnNetwork.class)
class KubernetesDiscoveryIT {
    @BeforeEach
    void skipWithoutTheServers() {
        Programs.etcd();
        Programs.kubeApiserver();
    }

    @Test
    void noRequestIsLostToDeploymentsZoneLossesOrOutagesOfTheApiServer(@TempDir Path directory) throws Exception {
        try (KubernetesApi api = new KubernetesApi(directory)) {
            String source =
                    "kubernetes: { service: shop, port: http, namespace: %s, server: \"%s\", token-file: %s/token, ca-file: %3$s/ca.crt }"
                            .formatted(KubernetesApi.NAMESPACE, KubernetesApi.URL, api.serviceAccount());
            try (DiscoveryScenario scenario = new DiscoveryScenario(directory, api, source, DiscoveryScenario.ROLES)) {
                scenario.replaceEveryInstance();
                scenario.reportThePrimaryZoneNotReady();
                scenario.loseThePrimaryZone();
                scenario.freezeTheRegistry();
                scenario.killAndRestartTheRegistry();
            }
        }
    }

    @Test
    void theExampleIsAcceptedAndItsPodsFormAClusterWithTheLeastRights(@TempDir Path directory) throws Exception {
        ServiceInstance.addAddresses();
        ExamplePod.addBridge();
        try (KubernetesApi api = new KubernetesApi(directory)) {
            String misspelt = Files.readString(Path.of("../examples/kubernetes/deployment.yaml"))
                    .replace("livenessProbe", "lifenessProbe");
            assertThat(api.apply(misspelt).statusCode())
                    .as("a manifest with an unknown field")
                    .isGreaterThanOrEqualTo(400);
            assertLeastRights(api);
            runPods(api, directory);
        }
    }

    private static void assertLeastRights(KubernetesApi api) throws IOException {
        JsonApi account = new JsonApi(
                KubernetesApi.URL, Files.readString(api.serviceAccount().resolve("token")));
        String slices = "/apis/discovery.k8s.io/v1/namespaces/prod/endpointslices";
        Poll.until(() -> "the right to list " + slices, () -> account.status(slices) == 200);
        assertThat(List.of(
                        "/api/v1/namespaces/prod/pods",
                        "/api/v1/namespaces/prod/secrets",
                        "/api/v1/namespaces/prod/secrets/millrace",
                        "/api/v1/namespaces/prod/services",
                        slices + "/shop-zone-a",
                        slices.replace("prod", "default")))
                .allSatisfy(path -> assertThat(account.status(path)).as(path).isEqualTo(403));
        assertThat(account.send("POST", slices, "application/json", "{}").statusCode())
                .isEqualTo(403);
    }

    private static void runPods(KubernetesApi api, Path directory) throws Exception {
        String token = writeSecret(Files.createDirectory(directory.resolve("secret")));
        ExamplePod first = new ExamplePod(api, directory, 1);
        ExamplePod second = new ExamplePod(api, directory, 2);
        assertThat(api.example("Service/millrace-peers").at("/spec/clusterIP").asText())
                .isEqualTo("None");
        Files.writeString(
                directory.resolve("hosts"),
                first.address() + " millrace-peers\n" + second.address() + " millrace-peers\n");
        try (ChildProcess check = new ExamplePod(api, directory, 3).start("check")) {
            assertThat(check.awaitExit()).as("%s", check.lines()).isZero();
            assertThat(check.lines()).noneMatch(line -> line.contains("warning"));
        }

        try (ChildProcess staying = first.start("run");
                ChildProcess stopping = second.start("run");
                ServiceInstance instance = new ServiceInstance(1, DiscoveryScenario.PRIMARY)) {
            awaitProbe(first, "readiness", 200, staying);
            awaitProbe(second, "readiness", 200, stopping);
            api.announce(instance, ServiceRegistry.State.READY);
            for (ExamplePod pod : List.of(first, second)) {
                JsonApi admin = pod.admin(token);
                Poll.until(
                        () -> "two members in " + admin.get("/cluster"),
                        () -> admin.get("/cluster").get("members").size() == 2);
                Poll.until(
                        () -> "an endpoint in " + admin.get("/status"), () -> admin.status("/ready?pool=shop") == 200);
                assertThat(pod.probe("startup")).isEqualTo(200);
                assertThat(servedBy(pod.target("millrace"))).isEqualTo(instance.host());
            }

            stopping.signal("TERM");
            awaitProbe(second, "readiness", 503, stopping);
            assertThat(second.probe("liveness")).isEqualTo(200);
            assertThat(servedBy(second.target("millrace"))).isEqualTo(instance.host());
            // The second signal ends the shutdown delay.
            stopping.signal("TERM");
            stopping.awaitExit();
            assertThat(first.probe("readiness")).isEqualTo(200);
            assertThat(servedBy(first.target("millrace"))).isEqualTo(instance.host());
            staying.signal("KILL");
        }
    }

    /** Runs the commands of the README that make the files of the Secret, and returns the admin token. */
    private static String writeSecret(Path secret) throws Exception {
        String readme = Files.readString(Path.of("../examples/kubernetes/README.md"));
        String commands = readme.substring(readme.indexOf("openssl req"), readme.indexOf("kubectl create secret"));
        Shell.HOST.run("keys=$1\n" + commands, secret);
        return Files.readString(secret.resolve("tokens")).strip().substring("admin ".length());
    }

    private static void awaitProbe(ExamplePod pod, String kind, int status, ChildProcess process) {
        Poll.until(() -> status + " for the " + kind + " probe: " + process.lines(), () -> pod.probe(kind) == status);
    }

    private static String servedBy(InetSocketAddress target) throws IOException {
        try (RawClient client = RawClient.connect(target)) {
            return client.exchange(ServiceInstance.POST).fields().one("x-served-by");
        }
    }
}

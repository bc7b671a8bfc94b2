package io.millrace.proxy.lab.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.kubernetes.ApiServer;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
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
            assertLeastRights(directory);
            String source =
                    "kubernetes: { service: shop, port: http, namespace: %s, server: \"%s\", token-file: %s/token, ca-file: %3$s/ca.pem }"
                            .formatted(KubernetesApi.NAMESPACE, ApiServer.URL, directory);
            try (DiscoveryScenario scenario = new DiscoveryScenario(directory, api, source, DiscoveryScenario.ROLES)) {
                scenario.replaceEveryInstance();
                scenario.reportThePrimaryZoneNotReady();
                scenario.loseThePrimaryZone();
                scenario.freezeTheRegistry();
                scenario.killAndRestartTheRegistry();
            }
        }
    }

    private static void assertLeastRights(Path directory) throws IOException {
        JsonApi account = new JsonApi(ApiServer.URL, Files.readString(directory.resolve("token")));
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
}

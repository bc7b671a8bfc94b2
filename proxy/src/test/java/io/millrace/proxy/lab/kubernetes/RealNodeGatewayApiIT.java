package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** The cases of {@link GatewayApiIT} on the image and the chart's default values, through kube-proxy. */
@Tag("kubelet")
@ExtendWith(OnRealNode.class)
class RealNodeGatewayApiIT {
    private static final FutureTask<Cluster> CLUSTER = new FutureTask<>(RealNodeGatewayApiIT::install);

    @TempDir
    static Path directory;

    private record Cluster(ApiClient api, EchoEndpoints endpoints) {
        Scenario scenario(List<JsonNode> objects) {
            return new Scenario(
                    api,
                    endpoints::backends,
                    endpoints::sync,
                    objects.stream()
                            .filter(each -> !Manifests.kind(each).equals("Deployment"))
                            .toList());
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.millrace.proxy.lab.kubernetes.GatewayApiIT#cases")
    void trafficAndStatusFollowTheSpecification(String name) throws Exception {
        CLUSTER.run();
        Scenario scenario = CLUSTER.get().scenario(GatewayApiFiles.ofCase(name));
        try {
            // A request can reach the replica that did not write the status, before it has the objects.
            eventually(() -> {
                scenario.apply();
                GatewayApiIT.CASES.get(name).check(scenario);
            });
        } finally {
            scenario.remove();
        }
        OwnNetwork.report(name + " passed");
    }

    private static Cluster install() throws Exception {
        RealNode node = RealNode.prepare(directory);
        Cluster cluster = new Cluster(node.api(), new EchoEndpoints(node.api()));
        node.helm("install", Helm.CHART, "");
        List<JsonNode> objects = GatewayApiFiles.read("conformance/base/manifests.yaml");
        // Scenario expects the two Gateways that come last to have their own Services.
        Scenario first = cluster.scenario(objects.stream()
                .filter(each -> !Manifests.name(each).endsWith("-namespaces"))
                .toList());
        first.apply();
        GatewayApiFiles.installSecrets(node.api());
        first.allValid();
        Scenario base = cluster.scenario(objects);
        base.apply();
        base.allValid();
        return cluster;
    }
}

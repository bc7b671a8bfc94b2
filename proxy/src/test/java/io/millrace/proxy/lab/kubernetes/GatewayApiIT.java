package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The Gateway API's test manifests, with expectations derived from the specification. This is not the official
 * conformance suite. All cases share one cluster, in which each Gateway has an address.
 *
 * <p>{@code -Dmillrace.test.cases=REGEX} selects cases by name.
 */
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
@EnabledIfEnvironmentVariable(
        named = GatewayApiFiles.VARIABLE,
        matches = ".+",
        disabledReason = GatewayApiFiles.MISSING)
class GatewayApiIT {
    private static final Map<String, Case> CASES = new TreeMap<>();
    /** A failed start fails every case, and is not repeated. */
    private static final FutureTask<LabCluster> CLUSTER = new FutureTask<>(GatewayApiIT::startCluster);

    static {
        GatewayCases.addTo(CASES);
        AttachmentCases.addTo(CASES);
        MatchCases.addTo(CASES);
        BackendCases.addTo(CASES);
        FilterCases.addTo(CASES);
        GrpcCases.addTo(CASES);
        TlsCases.addTo(CASES);
    }

    @TempDir
    static Path directory;

    @BeforeEach
    void skipWithoutPrograms() {
        LabCluster.skipWithoutPrograms();
    }

    @Test
    void noCoreCaseIsMissing() throws IOException {
        JsonNode index = GatewayApiFiles.index();
        Map.of("core-http", 37, "core-grpc", 4, "core-tls", 9)
                .forEach((group, size) -> assertThat(
                                index.get(group).propertyStream().map(Map.Entry::getKey))
                        .as(group)
                        .hasSize(size)
                        .isSubsetOf(CASES.keySet()));
    }

    static Stream<String> cases() {
        return CASES.keySet().stream()
                .filter(Pattern.compile(System.getProperty("millrace.test.cases", ""))
                        .asPredicate());
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void trafficAndStatusFollowTheSpecification(String name) throws Exception {
        List<JsonNode> objects = new ArrayList<>();
        for (JsonNode file : GatewayApiFiles.index().findValue(name)) {
            objects.addAll(GatewayApiFiles.read("conformance/" + file.asText()));
        }
        CLUSTER.run();
        Scenario scenario = new Scenario(CLUSTER.get(), objects);
        try {
            scenario.apply();
            CASES.get(name).check(scenario);
        } catch (AssertionError | IOException e) {
            throw new AssertionError(name + ": " + e.getMessage(), e);
        } finally {
            scenario.remove();
        }
        OwnNetwork.report(name + " passed");
    }

    private static LabCluster startCluster() throws Exception {
        LabCluster cluster = LabCluster.start(directory);
        ApiServer api = cluster.api();
        GatewayApiFiles.installCrds(api);
        Scenario base = new Scenario(cluster, GatewayApiFiles.read("conformance/base/manifests.yaml"));
        base.apply();
        api.apply(Scenario.INFRA, Manifests.tlsSecret("tls-validity-checks-certificate", Scenario.CERTIFICATE));
        api.apply(Scenario.INFRA, Manifests.tlsSecret("tls-terminate-checks-certificate", Scenario.CERTIFICATE));
        api.apply("gateway-conformance-web-backend", Manifests.tlsSecret("certificate", Scenario.FOREIGN_CERTIFICATE));
        cluster.awaitRollouts();
        // The pod that writes status also serves, so a request needs no retry once status is there.
        cluster.install(
                "{ replicas: 1, config: { kubernetes: { addresses: [ %s ] } } }".formatted(Kubelet.GATEWAY_ADDRESSES));
        base.allValid();
        return cluster;
    }
}

package io.millrace.proxy.lab.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * The Gateway API's test manifests, with expectations derived from the specification. This is not the official
 * conformance suite. All cases share one cluster, which has the chart's default values.
 *
 * <p>{@code -Dmillrace.test.cases=REGEX} selects cases by name.
 */
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
@EnabledIfEnvironmentVariable(
        named = GatewayApiFiles.VARIABLE,
        matches = ".+",
        disabledReason = GatewayApiFiles.MISSING)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GatewayApiIT {
    static final Map<String, Case> CASES = new TreeMap<>();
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
        PortRouteCases.addTo(CASES);
        BackendTlsCases.addTo(CASES);
    }

    @TempDir
    static Path directory;

    private static LoadBalancers balancers;

    @BeforeEach
    void skipWithoutPrograms() {
        LabCluster.skipWithoutPrograms();
    }

    @Test
    void noCoreCaseIsMissing() throws IOException {
        JsonNode index = GatewayApiFiles.index();
        Map.of("core-http", 37, "core-grpc", 4, "core-tls", 9, "core-tcp", 8, "core-udp", 9)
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
        List<JsonNode> objects = GatewayApiFiles.ofCase(name);
        CLUSTER.run();
        Scenario scenario = new Scenario(CLUSTER.get(), balancers, objects);
        try {
            scenario.apply();
            if (!scenario.names("Deployment").isEmpty()) {
                CLUSTER.get().awaitRollouts();
            }
            CASES.get(name).check(scenario);
        } catch (AssertionError | IOException e) {
            throw new AssertionError(name + ": " + e.getMessage(), e);
        } finally {
            stopPods(scenario);
            scenario.remove();
        }
        OwnNetwork.report(name + " passed");
    }

    /** The cluster has no garbage collector, and a pod stops only when no route leads to it. */
    private static void stopPods(Scenario s) throws Exception {
        if (!s.names("Deployment").isEmpty()) {
            s.names("Route").forEach(route -> s.delete("Route", route));
            s.names("Deployment").forEach(name -> s.patch("Deployment", name, "spec: { replicas: 0 }"));
            CLUSTER.get().awaitRollouts();
        }
    }

    @Test
    void withoutTheRightToCreateServicesTheStatusAndAnEventSayWhatToDo() throws Exception {
        CLUSTER.run();
        ApiServer api = CLUSTER.get().api();
        String role =
                "/apis/rbac.authorization.k8s.io/v1/namespaces/%s/roles/%s".formatted(Helm.NAMESPACE, Helm.RELEASE);
        String rules = "rules: " + api.get(role).get("rules");
        Scenario s = new Scenario(
                CLUSTER.get(),
                balancers,
                GatewayApiFiles.read("conformance/tests/gateway-optional-address-value.yaml"));
        api.patch(role, rules.replace("services", "nothing"));
        try {
            s.apply();
            s.gateway(s.only("Gateway"), "Accepted", "Programmed=False/NoResources");
            Eventually.eventually(() ->
                    assertThat(api.get("/api/v1/events").toString()).contains("status 403", "service.extraPorts"));
        } finally {
            api.patch(role, rules);
        }
        s.allValid();
        s.client(s.only("Gateway"), 8080, false).expect("/ -> 404");
        s.remove();
    }

    @Test
    void anUnknownAnnotationIsNamedUntilTheOperatorDecides() throws Exception {
        CLUSTER.run();
        ApiServer api = CLUSTER.get().api();
        String published = LoadBalancers.SERVICES + "/" + Helm.RELEASE;
        String patch = "metadata: { annotations: { cloud.test/private: %s, millrace.io/copy-annotations: %s } }";
        Scenario s = new Scenario(
                CLUSTER.get(),
                balancers,
                GatewayApiFiles.read("conformance/tests/gateway-optional-address-value.yaml"));
        api.patch(published, patch.formatted("a", "null"));
        try {
            s.apply();
            s.gateway(s.only("Gateway"), "Accepted", "Programmed=False/NoResources");
            Eventually.eventually(
                    () -> assertThat(api.get("/api/v1/events").toString()).contains("cloud.test/private"));
            api.patch(published, patch.formatted("a", "cloud.test/private"));
            s.allValid();
            assertThat(api.get(LoadBalancers.SERVICES).findValuesAsString("cloud.test/private"))
                    .hasSizeGreaterThan(1);
            Client client = s.client(s.only("Gateway"), 8080, false);
            client.expect(client.address() + "/healthz -> 200");
        } finally {
            api.patch(published, patch.formatted("null", "null"));
        }
        s.remove();
    }

    @Test
    void withTheRightsOfTheLastReleaseANewPodSendsNoPlainTextAndIsNotReady() throws Exception {
        CLUSTER.run();
        LabCluster cluster = CLUSTER.get();
        ApiServer api = cluster.api();
        String role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/millrace:%s:%s"
                .formatted(Helm.NAMESPACE, Helm.RELEASE);
        String pods = "/api/v1/namespaces/" + Helm.NAMESPACE + "/pods";
        String rules = "rules: " + api.get(role).get("rules");
        Scenario s = new Scenario(cluster, balancers, GatewayApiFiles.ofCase("BackendTLSPolicy"));
        s.apply();
        s.allValid();
        List<ChartPod> before = cluster.kubelet().proxies();
        api.patch(role, rules.replaceAll("tcproutes|udproutes|backendtlspolicies|configmaps", "nothing"));
        try {
            api.delete(pods + "/"
                    + Manifests.name(Manifests.find(
                            api.get(pods).get("items"),
                            "/status/podIP",
                            before.get(1).address())));
            Eventually.eventually(() -> {
                cluster.kubelet().sync();
                String address = api.get(pods).findValuesAsString("podIP").stream()
                        .filter(each ->
                                before.stream().noneMatch(pod -> pod.address().equals(each)))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("no new pod"));
                new Client(address, 80, false).expect("abc.example.com/backendtlspolicy -> 500");
                assertThat(new Client(address, 9900, false)
                                .send(address + "/ready")
                                .status())
                        .isEqualTo(503);
            });
            before.get(0).http().expect("abc.example.com/backendtlspolicy -> tls-backend");
        } finally {
            api.patch(role, rules);
        }
        cluster.awaitRollouts();
        for (ChartPod pod : cluster.kubelet().proxies()) {
            Eventually.eventually(() -> pod.http().expect("abc.example.com/backendtlspolicy -> tls-backend"));
        }

        s.remove();
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void withAListOfAddressesAGatewayGetsTheOneThatItAsksFor() throws Exception {
        CLUSTER.run();
        CLUSTER.get()
                .install("{ replicas: 1, config: { kubernetes: { addresses: [ %s ] } } }"
                        .formatted(Kubelet.GATEWAY_ADDRESSES));
        checkStaticAddress("10.3.0.20");
    }

    @Test
    void aGatewayGetsTheAddressThatItAsksForFromTheLoadBalancer() throws Exception {
        CLUSTER.run();
        checkStaticAddress("192.0.2.20").remove();
    }

    private static Scenario checkStaticAddress(String usable) throws Exception {
        Scenario s = new Scenario(
                CLUSTER.get(),
                balancers,
                Manifests.parse(GatewayApiFiles.read("conformance/tests/gateway-static-addresses.yaml")
                        .get(0)
                        .toString()
                        .replace("PLACEHOLDER_UNUSABLE_ADDRS", "10.3.1.1")
                        .replace("PLACEHOLDER_USABLE_ADDRS", usable)));
        s.apply();
        String gateway = s.only("Gateway");
        for (String condition : List.of("Accepted=False/UnsupportedAddress", "Programmed=False/AddressNotUsable")) {
            s.gateway(gateway, condition);
            s.patch("Gateway", gateway, "[ { op: remove, path: /spec/addresses/0 } ]");
        }
        s.allValid();
        Client client = s.client(gateway, 8080, false);
        assertThat(client.address()).isEqualTo(usable);
        client.expect("/ -> 404");
        return s;
    }

    private static LabCluster startCluster() throws Exception {
        LabCluster cluster = LabCluster.start(directory);
        ApiServer api = cluster.api();
        GatewayApiFiles.installCrds(api);
        balancers = new LoadBalancers(api);
        List<JsonNode> objects = GatewayApiFiles.read("conformance/base/manifests.yaml");
        // The Gateways that most cases use come first, so that they share the Ingress listeners.
        Scenario first = new Scenario(
                cluster,
                balancers,
                objects.stream()
                        .filter(each -> !Manifests.name(each).endsWith("-namespaces"))
                        .toList());
        first.apply();
        GatewayApiFiles.installSecrets(api);
        cluster.awaitRollouts();
        cluster.install("{}");
        first.allValid();
        Scenario base = new Scenario(cluster, balancers, objects);
        base.apply();
        base.allValid();
        return cluster;
    }
}

package io.millrace.proxy.feature.kubernetes.status;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.feature.kubernetes.TestCluster;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.ingress.HealthzRoutes;
import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The translation and the writer of Services together, on the objects of a fake server. */
class GatewayServicesTest {
    private static final String HTTP = "{ name: http, port: 80, protocol: HTTP }";
    private static final String OTHER = "{ name: other, port: 8080, protocol: HTTP }";
    private static final String PASSTHROUGH = "{ name: tls, port: 443, protocol: TLS, tls: { mode: Passthrough } }";
    private static final String FIRST = gateway("first", HTTP);
    private static final String SECOND = gateway("second", HTTP);
    private static final String BETA = "service.beta.kubernetes.io/";
    private static final String INTERNAL = "networking.gke.io/load-balancer-type";
    private static final String PUBLISHED = """
            { kind: Service, metadata: { namespace: system, name: edge, uid: u1,
                annotations: { networking.gke.io/load-balancer-type: Internal,
                  external-dns.alpha.kubernetes.io/hostname: a.test } },
              spec: { type: LoadBalancer, loadBalancerSourceRanges: [ 10.0.0.0/8 ], loadBalancerIP: 192.0.2.1,
                clusterIPs: [ 10.96.0.9 ], selector: { app: edge }, ports: [ { port: 80, nodePort: 30080 }, { port: 443 } ] },
              status: { loadBalancer: { ingress: [ { ip: 192.0.2.1 } ] } } }
            """;

    private final TestCluster cluster = new TestCluster("publish-service: system/edge, gateway-services: { max: 4 }");
    private final Map<String, ObjectNode> server = new LinkedHashMap<>();
    private final List<String> writes = new ArrayList<>();

    @BeforeEach
    void install() {
        apply(Manifests.CLASS, PUBLISHED, FIRST);
    }

    private void store(String manifest) {
        ObjectNode object = Manifests.parse(manifest);
        server.put(Manifests.keyOf(object).name(), object);
        cluster.apply(manifest);
    }

    private void remove(String name) {
        cluster.delete(server.remove(name).toString());
    }

    /** Each pass has a new writer, as after a restart. */
    private void apply(String... manifests) {
        List.of(manifests).forEach(this::store);
        var writer = new ServiceWriter(
                this::call, new ObjectStore(0, ""), "millrace", () -> true, cluster::setServiceRefusals);
        writer.setPlan(cluster.recordHosts().servicePlan());
        writer.write(0);
        assertThat(writer.problem()).isNull();
    }

    private JsonNode call(String method, String path, JsonNode body) {
        String last = path.replaceFirst(".*(/|%3D)", "");
        if (method.equals("GET")) {
            return ApiCalls.json(Map.of(
                    "items",
                    server.values().stream()
                            .filter(each -> last.equals("services")
                                    ? ObjectKind.SERVICE.isNamedBy(each)
                                    : Manifests.keyOf(each).name().equals(last))
                            .toList()));
        }
        writes.add(method);
        if (method.equals("DELETE")) {
            remove(last);
        } else {
            store(body.toString());
        }
        return body;
    }

    private ObjectNode serviceOf(String gateway) {
        return server.values().stream()
                .filter(each -> each.findPath(GatewayService.OWNER).asString().contains("/" + gateway + "/"))
                .findFirst()
                .orElseThrow();
    }

    private int privatePort(String gateway) {
        return serviceOf(gateway).at("/spec/ports/0/targetPort").asInt();
    }

    /** The reason of Programmed, and the addresses. */
    private String state(String gateway) {
        JsonNode status = cluster.status(gateway);
        return status.at("/conditions/1/reason").asString() + " " + status.findValuesAsString("value");
    }

    private void assignAddress(String gateway) {
        serviceOf(gateway).withArray("/status/loadBalancer/ingress").addObject().put("ip", "192.0.2.2");
        apply(serviceOf(gateway).toString());
    }

    private void addPod(String gateway) {
        cluster.apply(
                Manifests.slice("system/" + Manifests.keyOf(serviceOf(gateway)).name(), privatePort(gateway)));
    }

    @Test
    void tcpAndUdpOnOneNumberEachKeepAPrivatePort() {
        String tcp = "{ name: t, port: 53, protocol: TCP }";
        apply(gateway("second", tcp));
        int first = privatePort("second");
        serviceOf("second").withObject("/spec/ports/0").put("nodePort", 30053);
        apply(gateway("second", tcp + ", { name: u, port: 53, protocol: UDP }"));

        JsonNode ports = serviceOf("second").at("/spec/ports");
        assertThat(ports.findValuesAsString("protocol")).containsExactly("UDP", "TCP");
        assertThat(ports.findValuesAsString("name")).containsExactly("gateway-53-udp", "gateway-53");
        assertThat(ports.get(0).has("nodePort")).isFalse();
        assertThat(ports.at("/1/targetPort").asInt()).isEqualTo(first);
        assertThat(cluster.listener("gateway.shop.second_53").binds().get(0).getPort())
                .isEqualTo(first);
        assertThat(cluster.listener("gateway.shop.second_53-udp").binds().get(0).getPort())
                .isEqualTo(privatePort("second"))
                .isNotEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                HTTP,
                OTHER,
                PASSTHROUGH,
                "{ name: t, port: 9900, protocol: TCP }",
                "{ name: u, port: 443, protocol: UDP }"
            })
    void aGatewayThatCannotShareIsProgrammedOnceItsServiceHasAnAddressAndAPod(String listener) {
        apply(gateway("second", listener));
        assertThat(state(SECOND)).isEqualTo("Pending []");
        assignAddress("second");
        assertThat(state(SECOND)).isEqualTo("Pending [192.0.2.2]");
        assertThat(cluster.warnings()).isEmpty();
        addPod("second");
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.2]");
        assertThat(state(FIRST)).isEqualTo("Programmed [192.0.2.1]");
        ListenerConfig opened = cluster.config().listeners().get(2);
        assertThat(opened.binds().get(0).getPort())
                .isEqualTo(privatePort("second"))
                .isGreaterThan(60_999);
        assertThat(opened.silentRefusals()).isEqualTo(listener.equals(PASSTHROUGH));
        assertThat(writes).containsExactly("POST");
    }

    @Test
    void aServiceFollowsTheGuardsOfThePublishedOneAndKeepsWhatOthersSet() {
        apply(SECOND.replace(
                "listeners", "infrastructure: { annotations: { tenant: x }, labels: { tenant: x } }, listeners"));
        ObjectNode service = serviceOf("second");
        assertThat(service.toString())
                .contains("10.0.0.0/8", INTERNAL, "LoadBalancer")
                .doesNotContain("tenant", "a.test", "192.0.2.1", "30080", "10.96.0.9");
        assertThat(service.at("/metadata/ownerReferences/0/uid").asString()).isEqualTo("u1");
        assertThat(service.at("/spec/selector").propertyNames()).containsExactly("app", "millrace.io/gateway-services");
        service.withObject("/metadata/annotations").put("cloud.test/id", "7");
        service.withObject("/spec/ports/0").put("nodePort", 30081);
        apply(PUBLISHED.replace("10.0.0.0/8", "10.1.0.0/16").replace(INTERNAL, "metallb.io/address-pool"));
        assertThat(serviceOf("second").toString())
                .contains("10.1.0.0/16", "address-pool", "cloud.test/id", "30081")
                .doesNotContain(INTERNAL);
    }

    /** {@code ~} stands for the prefix of most clouds. */
    private static String publishedWith(String annotations) {
        return PUBLISHED.replace("annotations: {", "annotations: { " + annotations.replace("~", BETA) + ",");
    }

    private JsonNode annotationsOf(String gateway) {
        return serviceOf(gateway).at("/metadata/annotations");
    }

    private String message(String gateway) {
        return cluster.status(gateway).at("/conditions/1/message").asString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~vultr-loadbalancer-label",
                "service.kubernetes.io/ibm-load-balancer-cloud-provider-vpc-lb-name",
                "kube-vip.io/hwaddr",
                "kube-vip.io/requestedIP",
                "~alibaba-cloud-loadbalancer-id",
                "metallb.io/loadBalancerIPs",
                "load-balancer.hetzner.cloud/name",
                "~do-loadbalancer-certificate-id",
                "~do-loadbalancer-certificate-name",
                "~aws-load-balancer-scheme-of-tomorrow",
                "cloud.test/external-dns.alpha.kubernetes.io"
            })
    void anUnknownAnnotationIsNamedAndThereIsNoServiceUntilTheOperatorSkipsIt(String annotation) {
        String name = annotation.replace("~", BETA);
        apply(publishedWith(name + ": secret"), SECOND);
        assertThat(writes).isEmpty();
        assertThat(state(SECOND)).isEqualTo("NoResources []");
        assertThat(message(SECOND)).contains(name, "skipAnnotations").doesNotContain("secret");
        assertThat(state(FIRST)).isEqualTo("Programmed [192.0.2.1]");

        configure("gateway-services: { skip-annotations: [ " + name + " ] }");
        apply();
        assertThat(annotationsOf("second").has(name)).isFalse();
        assertThat(state(SECOND)).isEqualTo("Pending []");
    }

    @Test
    void theOperatorCanListUnknownAnnotationsToCopy() {
        apply(publishedWith("a.test/x: y, b.test/x: z, millrace.io/copy-annotations: 'a.test/x, b.test/x'"), SECOND);
        assertThat(annotationsOf("second").propertyNames())
                .contains("a.test/x", "b.test/x")
                .doesNotContain("millrace.io/copy-annotations");
        assertThat(cluster.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            ~aws-load-balancer-access-log-enabled, true
            ~aws-load-balancer-access-log-s3-bucket-name, true
            ~do-loadbalancer-sticky-sessions-type, true
            ~do-loadbalancer-sticky-sessions-cookie-name, true
            ~aws-load-balancer-scheme, true
            ~azure-load-balancer-internal, true
            ~load-balancer-source-ranges, true
            metallb.io/address-pool, true
            ~do-loadbalancer-network, true
            ~aws-load-balancer-connection-idle-timeout, true
            networking.gke.io/load-balancer-subnet, true
            networking.gke.io/backend-service, false
            networking.gke.io/target-pool, false
            kubectl.kubernetes.io/last-applied-configuration, false
            kustomize.toolkit.fluxcd.io/prune, false
            config.kubernetes.io/origin, false
            kubernetes.io/change-cause, false
            field.cattle.io/publicEndpoints, false
            ~aws-load-balancer-name, false
            ~aws-load-balancer-eip-allocations, false
            ~azure-pip-name-ipv6, false
            kubernetes.digitalocean.com/load-balancer-id, false
            metallb.io/ip-allocated-from-pool, false
            service.kubernetes.io/firewall-rule-for-hc, false
            meta.helm.sh/release-name, false
            argocd.argoproj.io/tracking-id, false
            """)
    void aKnownAnnotationNeedsNoDecision(String annotation, boolean isCopied) {
        apply(publishedWith(annotation + ": x"), SECOND);
        assertThat(annotationsOf("second").has(annotation.replace("~", BETA))).isEqualTo(isCopied);
        assertThat(cluster.warnings()).isEmpty();
    }

    @Test
    void aServiceKeepsTheUnknownAnnotationThatAnOlderReleaseCopiedUntilTheOperatorSkipsIt() {
        apply(SECOND);
        assignAddress("second");
        addPod("second");
        String copied = "millrace.io/copied.v1";
        serviceOf("second")
                .withObject("/metadata/annotations")
                .put("cloud.test/private", "x")
                .put(
                        copied,
                        "cloud.test/private=" + ObjectNames.hash("x") + " "
                                + annotationsOf("second").get(copied).asString());
        String published = publishedWith("cloud.test/private: x, cloud.test/id: y");
        apply(serviceOf("second").toString(), published);
        assertThat(writes).containsExactly("POST");
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.2]");
        assertThat(message(SECOND)).contains("cloud.test/id, cloud.test/private");

        apply(published.replace("10.0.0.0/8", "10.1.0.0/16"), gateway("second", HTTP + "," + OTHER));
        assertThat(serviceOf("second").toString()).contains("cloud.test/private", "10.1.0.0/16", "8080");

        configure("gateway-services: { skip-annotations: [ cloud.test/private ] }");
        apply();
        assertThat(serviceOf("second").toString()).doesNotContain("cloud.test");
    }

    @Test
    void aServiceLosesNoGuardThatAnUnknownAnnotationMayHaveReplaced() {
        apply(SECOND);
        String published = PUBLISHED.replace(INTERNAL, "cloud.test/private").replace("10.0.0.0/8", "");
        apply(published);
        assertThat(serviceOf("second").toString())
                .contains(INTERNAL, "10.0.0.0/8")
                .doesNotContain("cloud.test");

        apply(published.replace("annotations: {", "annotations: { millrace.io/copy-annotations: cloud.test/private,"));
        assertThat(serviceOf("second").toString())
                .contains("cloud.test/private")
                .doesNotContain(INTERNAL, "10.0.0.0/8");
    }

    @Test
    void aRollbackOfTheChartsAnnotationsRestoresTheService() {
        apply(SECOND);
        JsonNode before = serviceOf("second").deepCopy();
        apply(publishedWith("cloud.test/a: x, millrace.io/copy-annotations: cloud.test/a"));
        assertThat(annotationsOf("second").has("cloud.test/a")).isTrue();
        apply(PUBLISHED);
        assertThat(serviceOf("second")).isEqualTo(before);
    }

    @Test
    void aServiceBecomesNoLoadBalancerBesideAnUnknownAnnotation() {
        apply(PUBLISHED.replace("type: LoadBalancer", "type: ClusterIP"), SECOND);
        apply(publishedWith("cloud.test/private: x"));
        assertThat(serviceOf("second").at("/spec/type").asString()).isEqualTo("ClusterIP");
        apply(PUBLISHED);
        assertThat(serviceOf("second").at("/spec/type").asString()).isEqualTo("LoadBalancer");
    }

    @Test
    void aLoadBalancerKeepsTheClassThatAWebhookHasSet() {
        apply(SECOND);
        serviceOf("second").withObject("/spec").put("loadBalancerClass", "cloud.test/nlb");
        apply(PUBLISHED.replace("10.0.0.0/8", "10.1.0.0/16"));
        assertThat(serviceOf("second").toString()).contains("cloud.test/nlb", "10.1.0.0/16");
        apply(PUBLISHED.replace("type: LoadBalancer", "type: NodePort"));
        assertThat(serviceOf("second").toString()).doesNotContain("cloud.test/nlb");
    }

    @Test
    void theHttpPortsOfAGatewayRespondToHealthChecksAsTheIngressListenerDoes() {
        apply(Manifests.INGRESS_CLASS, gateway("second", HTTP + "," + PASSTHROUGH));
        assertThat(cluster.listener("gateway.shop.second_80").routes())
                .hasSize(1)
                .isEqualTo(cluster.listener("web").routes());
        assertThat(cluster.listener("gateway.shop.second_443").routes()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/healthz"})
    void aRouteOfTheGatewayGoesBeforeTheHealthCheck(String path) {
        apply(SECOND, """
                { kind: HTTPRoute, metadata: { namespace: shop, name: app }, spec: {
                  parentRefs: [ { name: second } ], rules: [ { matches: [ { path: { value: %s } } ] } ] } }
                """.formatted(path));
        assertThat(cluster.listener("gateway.shop.second_80").routes())
                .map(RouteConfig::name)
                .hasSize(2)
                .endsWith(HealthzRoutes.NAME);
    }

    @Test
    void aGatewayKeepsItsAddressWhenItGainsAListenerOrAnotherIsDeleted() {
        apply(SECOND);
        assignAddress("second");
        addPod("second");
        apply(gateway("first", HTTP + "," + OTHER), gateway("second", HTTP + "," + OTHER));
        assertThat(state(FIRST)).isEqualTo("Programmed [192.0.2.1]");
        assertThat(cluster.warnings()).singleElement().asString().contains("shop/first", "service.extraPorts");
        assertThat(serviceOf("second").at("/spec/ports")).hasSize(2);
        remove("first");
        apply(SECOND.replace("HTTP", "SCTP"));
        apply(SECOND, gateway("guest/third", HTTP));
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.2]");
        assertThat(state(gateway("guest/third", HTTP))).isEqualTo("Programmed [192.0.2.1]");
    }

    @Test
    void anOlderGatewayOfTheNamespaceCannotTakeTheSharedPort() {
        apply(FIRST.replace("80, protocol: HTTP", "443, protocol: HTTPS"), SECOND);
        apply(FIRST);
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.1]");
        assertThat(state(FIRST)).isEqualTo("Pending []");
    }

    private static String showing(String address, String gateway) {
        return gateway.replace("spec:", "status: { addresses: [ { value: " + address + " } ] }, spec:");
    }

    private static String askingFor(String addresses, String gateway) {
        return gateway.replace(
                "listeners", "addresses: [ " + addresses.replaceAll("\\S+", "{ value: $0 },") + " ], listeners");
    }

    @Test
    void aGatewayThatAnOlderReleaseServedStaysOnThePublishedService() {
        cluster.storeHosts("");
        apply(showing("192.0.2.1", gateway("first", HTTP + "," + OTHER)));
        assertThat(state(FIRST)).isEqualTo("Programmed [192.0.2.1]");
        assertThat(writes).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {8080, 62_000})
    void aPortThatAnOlderReleaseOpenedStaysOpenThoughThePublishedServiceLacksIt(int port) {
        apply(showing("192.0.2.1", gateway("second", OTHER.replace("8080", "" + port))));
        assertThat(writes).isEmpty();
        apply(gateway("third", HTTP));
        assertThat(cluster.listener("gateway.shop.second_" + port)
                        .binds()
                        .get(0)
                        .getPort())
                .isEqualTo(port);
        assertThat(cluster.servicePlan().reservedPorts()).contains(port);
    }

    @Test
    void aGatewayKeepsTheClusterIpThatAnOlderReleaseGaveIt() {
        cluster.apply(PUBLISHED.replace("{ ip: 192.0.2.1 }", ""), showing("10.96.0.9", gateway("second", OTHER)));
        assertThat(state(SECOND)).endsWith("[10.96.0.9]");
    }

    @Test
    void aGatewayAboveTheLimitGetsItsServiceWhenThereIsRoom() {
        apply(gateway("a", HTTP), gateway("b", HTTP), gateway("c", HTTP), gateway("second", OTHER));
        assertThat(state(SECOND)).isEqualTo("NoResources []");
        remove("a");
        apply();
        apply();
        assertThat(serviceOf("second").at("/spec/ports/0/port").asInt()).isEqualTo(8080);
    }

    @Test
    void aRequestedAddressIsServedOnlyOnceTheLoadBalancerHasAssignedIt() {
        apply(askingFor("192.0.2.9", SECOND));
        apply(SECOND);
        assertThat(serviceOf("second").toString()).doesNotContain("192.0.2.9");
        apply(askingFor("192.0.2.2", SECOND));
        assertThat(state(SECOND)).isEqualTo("AddressNotUsable []");
        assertThat(cluster.config().listeners()).hasSize(2);
        assignAddress("second");
        addPod("second");
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.2]");
        assertThat(serviceOf("second").at("/spec/loadBalancerIP").asString()).isEqualTo("192.0.2.2");
    }

    @ParameterizedTest
    @CsvSource({"192.0.2.2, true", "10.96.0.9, true", "a.test, true", "192.0.2.8 192.0.2.9, true", "192.0.2.9, false"})
    void onlyOneIpAddressThatIsNotOursIsRequestedAndOnlyIfAllowed(String addresses, boolean allowed) {
        configure("gateway-services: { request-addresses: " + allowed + " }");
        apply(gateway("third", HTTP));
        assignAddress("third");
        apply(askingFor(addresses, SECOND));
        assertThat(state(SECOND)).isEqualTo("AddressNotUsable []");
        assertThat(writes).containsExactly("POST");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "auth: { forward: { pool: login } }",
                "routes: [ { match: { path: /admin }, respond: { status: 403 } } ]"
            })
    void aServiceOfItsOwnTakesNoGatewayPastTheGuardsOfTheIngressListener(String guard) {
        cluster.reload("""
                listeners: [ { name: web, bind: ":80", protocol: http, path-form: decoded, request-headers: { remove: [ X-Real-IP ] }, %s } ]
                pools: [ { name: login, endpoints: 10.0.0.1:80 } ]
                kubernetes: { server: "http://127.0.0.1:1", ingress: { listeners: web }, publish-service: system/edge, gateway-services: { max: 4 } }
                """.formatted(guard));
        apply(SECOND, gateway("third", PASSTHROUGH.replace("443", "8443")), """
                { kind: HTTPRoute, metadata: { namespace: shop, name: app }, spec: {
                  parentRefs: [ { name: first }, { name: second } ], rules: [ { matches: [ { path: { value: /a } } ] } ] } }
                """);
        ListenerConfig opened = cluster.listener("gateway.shop.second_80");
        assertThat(opened.policies()).isEqualTo(cluster.listener("web").policies());
        assertThat(cluster.routes(opened.name())).isNotEmpty().isEqualTo(cluster.routes("web"));
        assertThat(writes).containsExactly("POST");
        assertThat(cluster.warnings()).anyMatch(text -> text.matches("Gateway shop/third: .*bypass.*"));
    }

    @Test
    void onlyOurServicesAreDeletedAndOnlyIfTheServerLacksTheirGateway() {
        apply(SECOND, gateway("third", HTTP));
        ObjectNode copy = serviceOf("second").deepCopy();
        copy.withObject("/metadata").put("name", "copy");
        cluster.delete(SECOND);
        apply(copy.toString());
        assertThat(writes).containsExactly("POST", "POST");
        remove("second");
        apply(gateway("third", HTTP).replace("millrace", "another"));
        assertThat(server).containsOnlyKeys("millrace", "edge", "first", "third", "copy");
    }

    @Test
    void theLimitLeavesRoomForAnotherNamespaceAndInvalidGatewaysTakeNone() {
        apply(gateway("invalid", HTTP.replace("HTTP", "HTTPS")));
        Stream.of("a", "b", "c", "second", "guest/d", "late/e").forEach(name -> apply(gateway(name, HTTP)));
        assertThat(writes).hasSize(4);
        assertThat(state(SECOND)).isEqualTo("NoResources []");
        assertThat(state(gateway("guest/d", HTTP))).isEqualTo("Pending []");
        assertThat(cluster.warnings())
                .anyMatch(text -> text.matches("Gateway late/e: .*limit of 4.*gatewayServices.max.*"));
    }

    @Test
    void aPrivatePortServesOneGateway() {
        apply(SECOND, gateway("third", HTTP));
        serviceOf("third").withObject("/spec/ports/0").put("targetPort", privatePort("second"));
        store(serviceOf("third").toString());
        store(gateway("first", HTTP + "," + OTHER.replace("8080", "" + privatePort("second"))));
        assertThat(cluster.config().listeners()).hasSize(2);
        apply();
        assertThat(cluster.config().listeners())
                .map(ListenerConfig::binds)
                .hasSize(4)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFreedPortIsTheLastToBeUsedAgain() throws IOException {
        PrivatePorts ports = new PrivatePorts();
        ports.markUsed(61_000);
        Set<Integer> taken = IntStream.range(61_001, 65_535).boxed().collect(Collectors.toCollection(HashSet::new));
        assertThat(List.of(ports.take(taken, 0), ports.take(taken, 0))).containsExactly(65_535, 61_000);
        assertThatIOException().isThrownBy(() -> ports.take(taken, 0));
    }

    private void configure(String section) {
        cluster.reload("""
                listeners: [ { name: web, bind: ":80", protocol: http, access: { allow: [ 10.0.0.0/8 ] }, proxy-protocol: { from: [ 10.0.0.0/8 ] } } ]
                kubernetes: { server: "http://127.0.0.1:1", namespace: system, ingress: { listeners: web }, publish-service: system/edge, %s }
                """.formatted(section));
    }

    @Test
    void privateListenersAdmitClientsAsTheIngressListenerDoes() {
        configure("gateway-services: { max: 1 }");
        apply(SECOND);
        ListenerConfig opened = cluster.listener("gateway.shop.second_80");
        assertThat(opened.proxyProtocol())
                .isNotNull()
                .isEqualTo(cluster.listener("web").proxyProtocol());
        assertThat(opened.access())
                .isNotNull()
                .isEqualTo(cluster.listener("web").access());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "gateway-services: { max: 0 }"})
    void withoutServicesAPortIsOpenedAndTheStatusNamesWhatIsMissing(String section) {
        configure(section);
        apply(gateway("second", OTHER));
        assertThat(writes).isEmpty();
        assertThat(cluster.listener("gateway.shop.second_8080").binds().get(0).getPort())
                .isEqualTo(8080);
        assertThat(state(SECOND)).isEqualTo("Invalid [192.0.2.1]");
        assertThat(cluster.warnings()).isNotEmpty().allMatch(text -> text.contains("service.extraPorts"));
        apply(PUBLISHED.replace("443", "8080"));
        assertThat(state(SECOND)).isEqualTo("Programmed [192.0.2.1]");
    }

    @Test
    void aPendingLoadBalancerPublishesNoAddress() {
        String ingress = Manifests.ingress("app", "a.test", "/");
        cluster.apply(Manifests.INGRESS_CLASS, ingress, PUBLISHED.replace("{ ip: 192.0.2.1 }", ""));
        assertThat(state(FIRST)).isEqualTo("Pending []");
        assertThat(cluster.status(ingress).findValuesAsString("ip")).isEmpty();
    }

    @Test
    void theClassListsItsFeaturesInOrder() {
        assertThat(cluster.status(Manifests.CLASS).findValuesAsString("name"))
                .isSorted()
                .hasSize(34)
                .contains("HTTPRouteCORS")
                .doesNotContain("GatewayStaticAddresses");
        assertThat(new TestCluster("addresses: [ 10.3.0.1 ]")
                        .apply(Manifests.CLASS)
                        .status(Manifests.CLASS)
                        .findValuesAsString("name"))
                .isSorted()
                .contains("GatewayStaticAddresses");
    }
}

package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.model.GatewayService;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The objects of one Gateway API case in the cluster, and waits for their status.
 *
 * <p>A condition is written as {@code Accepted} (true, with its own name as the reason), {@code Accepted=False} or
 * {@code Accepted=False/Reason}. Every condition must have observed the object's generation.
 */
final class Scenario {
    static final String INFRA = "gateway-conformance-infra";
    static final X509Bundle CERTIFICATE =
            Certificates.ecdsa("example.org", "second-example.org", "*.wildcard.org", "secure.test.com");
    /** In the namespace of the web backend. */
    static final X509Bundle FOREIGN_CERTIFICATE = Certificates.ecdsa("lab.test");

    /** What must hold once the manifests of a case are applied. */
    interface Case {
        void check(Scenario scenario) throws Exception;
    }

    private final ApiClient api;
    private final Function<String, List<EchoPod>> backends;
    private final Eventually.Check standIns;
    private final List<JsonNode> objects;

    Scenario(LabCluster cluster, LoadBalancers balancers, List<JsonNode> objects) {
        this(cluster.api(), cluster.kubelet()::backends, balancers::sync, objects);
    }

    /** Runs {@code standIns} whenever it has read a status. */
    Scenario(
            ApiClient api,
            Function<String, List<EchoPod>> backends,
            Eventually.Check standIns,
            List<JsonNode> objects) {
        this.api = api;
        this.backends = backends;
        this.standIns = standIns;
        this.objects = new ArrayList<>(objects);
    }

    /** A case whose routes are all valid, with a {@link Client#expect table} for the Gateway {@code same-namespace}. */
    static Case serves(String table) {
        return serves("same-namespace", table);
    }

    static Case serves(String gateway, String table) {
        return scenario -> {
            scenario.allValid();
            scenario.http(gateway).expect(table);
        };
    }

    /** Grants come first, so that a refusal shows that they do not apply. */
    void apply() {
        objects.stream()
                .sorted(Comparator.comparing(object -> !Manifests.kind(object).equals("ReferenceGrant")))
                .forEach(object -> api.apply(INFRA, object));
    }

    /** Deletes the objects, and waits until no Gateway has a route, and only those of the base have Services. */
    void remove() throws Exception {
        objects.forEach(object -> api.delete(Manifests.path(object, INFRA)));
        eventually(() -> assertThat(
                        api.get("/apis/gateway.networking.k8s.io/v1/gateways").findValuesAsString("attachedRoutes"))
                .containsOnly("0"));
        eventually(() -> assertThat(api.get(LoadBalancers.SERVICES).findValuesAsString(GatewayService.OWNER))
                .map(owner -> owner.split("/", -1)[1])
                .containsExactlyInAnyOrder("all-namespaces", "backend-namespaces"));
    }

    /** Applies further objects, which are removed with the case. */
    void add(String yaml) {
        for (JsonNode object : Manifests.parse(yaml)) {
            objects.add(object);
            api.apply(INFRA, object);
        }
    }

    /** Waits until the policy has these conditions for the Gateway. */
    void policy(String name, String gateway, String... conditions) throws Exception {
        await("BackendTLSPolicy", name, policy -> {
            JsonNode ancestor = Manifests.find(policy.at("/status/ancestors"), "/ancestorRef/name", gateway);
            assertThat(ancestor.get("controllerName").asString()).isEqualTo(LabCluster.CONTROLLER);
            assertConditions(policy, ancestor, conditions);
        });
    }

    void patch(String kind, String name, String patch) {
        api.patch(path(kind, name), patch);
    }

    void delete(String kind, String name) {
        api.delete(path(kind, name));
    }

    List<EchoPod> backends(String app) {
        return backends.apply(app);
    }

    /** The names of the case's objects whose kind ends in this word. */
    List<String> names(String kind) {
        return ofKind(kind).map(Manifests::name).toList();
    }

    /** The name of the case's only object of a kind. */
    String only(String kind) {
        assertThat(names(kind)).hasSize(1);
        return names(kind).get(0);
    }

    private Stream<JsonNode> ofKind(String kind) {
        return objects.stream().filter(object -> Manifests.kind(object).endsWith(kind));
    }

    /** Of an object of the case, or else of the chart's class or a Gateway of the base manifests. */
    private String path(String kind, String name) {
        String collection = kind.equals("GatewayClass") ? "gatewayclasses/" : "namespaces/" + INFRA + "/gateways/";
        return ofKind(kind)
                .filter(object -> Manifests.name(object).equals(name))
                .findFirst()
                .map(object -> Manifests.path(object, INFRA))
                .orElse("/apis/gateway.networking.k8s.io/v1/" + collection + name);
    }

    private void await(String kind, String name, Consumer<JsonNode> check) throws Exception {
        eventually(() -> {
            JsonNode object = api.get(path(kind, name));
            standIns.run();
            check.accept(object);
        });
    }

    /** Waits until the case's Gateways, their listeners and its other routes report no problem. */
    void allValid(String... exceptRoutes) throws Exception {
        for (String name : names("Gateway")) {
            gateway(name, "Accepted", "Programmed");
            await(
                    "Gateway",
                    name,
                    gateway -> gateway.at("/status/listeners")
                            .forEach(listener ->
                                    assertConditions(gateway, listener, "Accepted", "Programmed", "ResolvedRefs")));
        }
        for (String name : names("Route")) {
            if (!List.of(exceptRoutes).contains(name)) {
                route(name, "Accepted", "ResolvedRefs");
            }
        }
    }

    void gatewayClass(String name, String... conditions) throws Exception {
        await("GatewayClass", name, object -> assertConditions(object, object.path("status"), conditions));
    }

    void gateway(String name, String... conditions) throws Exception {
        await("Gateway", name, gateway -> {
            assertConditions(gateway, gateway.path("status"), conditions);
            if (List.of(conditions).contains("Accepted")) {
                assertThat(listenerNames(gateway.get("status")))
                        .containsExactlyInAnyOrderElementsOf(listenerNames(gateway.get("spec")));
            }
        });
    }

    private static List<String> listenerNames(JsonNode section) {
        return section.path("listeners")
                .valueStream()
                .map(each -> each.get("name").asString())
                .toList();
    }

    void listener(String gateway, String name, int attachedRoutes, String... conditions) throws Exception {
        await("Gateway", gateway, object -> {
            JsonNode listener = Manifests.find(object.at("/status/listeners"), "/name", name);
            assertConditions(object, listener, conditions);
            assertThat(listener.get("attachedRoutes").asInt())
                    .as("%s: %s", gateway, listener)
                    .isEqualTo(attachedRoutes);
        });
    }

    void supportedKinds(String gateway, String listener, String... kinds) throws Exception {
        await(
                "Gateway",
                gateway,
                object -> assertThat(Manifests.find(object.at("/status/listeners"), "/name", listener)
                                .path("supportedKinds")
                                .findValuesAsString("kind"))
                        .as("supportedKinds of %s", gateway)
                        .containsExactlyInAnyOrder(kinds));
    }

    /** Waits until the route has one entry with these conditions for each of its parents. */
    void route(String name, String... conditions) throws Exception {
        await("Route", name, route -> {
            JsonNode parents = route.at("/status/parents");
            assertThat(parents.findValues("parentRef"))
                    .as("parents of %s", name)
                    .containsExactlyInAnyOrderElementsOf(route.at("/spec/parentRefs"));
            for (JsonNode parent : parents) {
                assertThat(parent.get("controllerName").asString()).isEqualTo(LabCluster.CONTROLLER);
                assertConditions(route, parent, conditions);
            }
        });
    }

    static void assertConditions(JsonNode object, JsonNode status, String... expected) {
        String description = Manifests.name(object) + ": " + status;
        List<String> found = new ArrayList<>();
        for (JsonNode condition : status.path("conditions")) {
            assertThat(condition.path("observedGeneration"))
                    .as("%s", description)
                    .isEqualTo(object.at("/metadata/generation"));
            String state = condition.get("type").asString() + "="
                    + condition.get("status").asString();
            Collections.addAll(
                    found, state, state + "/" + condition.get("reason").asString());
        }
        for (String condition : expected) {
            assertThat(found)
                    .as("%s", description)
                    .contains(condition.contains("=") ? condition : condition + "=True/" + condition);
        }
    }

    Client http(String gateway) throws Exception {
        return client(gateway, 80, false);
    }

    Client tls(String gateway) throws Exception {
        return client(gateway, 443, true);
    }

    /** A client of the address in the Gateway's status, which comes when its Service has one. */
    Client client(String gateway, int port, boolean secure) throws Exception {
        gateway(gateway, "Programmed");
        List<String> addresses = addresses(gateway);
        assertThat(addresses).as("addresses of %s", gateway).hasSize(1);
        return new Client(addresses.get(0), port, secure);
    }

    /** Checks that a Gateway, which need not have an address, does not serve on the port. */
    void closed(String gateway, int port, boolean secure) {
        addresses(gateway).forEach(address -> new Client(address, port, secure).expectRefusal("lab.test"));
    }

    private List<String> addresses(String gateway) {
        return api.get(path("Gateway", gateway)).at("/status/addresses").findValuesAsString("value");
    }

    /** Checks a split of 70 to 30, within six standard deviations of a random choice. */
    static void assertSeventyToThirty(Callable<String> request, String larger, String smaller) throws Exception {
        assertSeventyToThirty(1000, request, larger, smaller);
    }

    static void assertSeventyToThirty(int samples, Callable<String> request, String larger, String smaller)
            throws Exception {
        Map<String, Integer> counts = new HashMap<>();
        for (int i = 0; i < samples; i++) {
            counts.merge(request.call(), 1, Integer::sum);
        }
        assertThat(counts).containsOnlyKeys(larger, smaller);
        assertThat(Math.abs(counts.get(larger) - 0.7 * samples)).isLessThan(Math.ceil(6 * Math.sqrt(0.21 * samples)));
    }
}

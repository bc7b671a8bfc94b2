package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.CLASS;
import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.grant;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.secret;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.HealthCheckConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.testing.tls.Certificates;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class TranslationTest {

    private static final String HTTP = "{ name: http, port: 80, protocol: HTTP }";
    private static final String TO_APP = "backendRefs: [ { name: app, port: 80 } ]";
    private static final String APP = httpRoute("app", "", "{ " + TO_APP + " }");

    private final TestCluster cluster = new TestCluster(
                    "publish-service: system/edge, pool-defaults: { health-check: { type: tcp } }")
            .apply(CLASS, gateway("edge", HTTP), service("app"));

    private List<String> reasons(String manifest) {
        return cluster.status(manifest).findValuesAsString("reason");
    }

    private List<RouteConfig> routes() {
        return cluster.listener("web").routes();
    }

    private PoolConfig pool() {
        return cluster.config().pools().get(1);
    }

    private List<String> endpoints() {
        return pool().zones().stream()
                .flatMap(zone -> zone.endpoints().stream()
                        .map(each -> zone.tier() + " " + each.address().getHostString() + " "
                                + (each.reportedDown() ? "DOWN" : each.state())))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "80, a.pay.test, false",
        "80, *.pay.test, false",
        "80, shop.pay.test, true",
        "80, b.test, true",
        "81, a.pay.test, true"
    })
    void reservedHostsHoldForRoutesOnAnIngressListener(int port, String host, boolean served) {
        String route = httpRoute("app", "'" + host + "'", "{ " + TO_APP + " }");
        TestCluster reserved = new TestCluster(
                        "",
                        "hosts: [ { host: '*.pay.test', namespaces: pay }, { host: shop.pay.test, namespaces: shop } ]")
                .apply(CLASS, gateway("edge", HTTP.replace("80", "" + port)), service("app"), route);

        assertThat(reserved.config().listeners())
                .flatMap(listener -> reserved.routes(listener.name()))
                .hasSize(served ? 1 : 0);
        assertThat(reserved.status(route).findValuesAsString("reason"))
                .startsWith(served ? "Accepted" : "NotAllowedByListeners");
    }

    @Test
    void routesAreOrderedByHostPathMethodHeadersQueryAndAge() {
        List<String> matches = List.of(
                "",
                "path: { value: /a }",
                "path: { value: /a }, queryParams: [ { name: q, value: x } ]",
                "path: { value: /a }, headers: [ { name: h, value: x } ]",
                "path: { value: /a }, method: GET",
                "path: { value: /ab }",
                "path: { type: RegularExpression, value: /. }",
                "path: { type: Exact, value: / }");
        matches.forEach(match ->
                cluster.apply(httpRoute("r" + matches.indexOf(match), "", "{ matches: [ { " + match + " } ] }")));
        cluster.apply(
                httpRoute("late", "", "{}"),
                httpRoute("wide", "'*.test'", "{}"),
                httpRoute("narrow", "'*.long.test'", "{}"),
                httpRoute("exact", "a.test", "{}"));
        assertThat(routes())
                .map(route -> route.name().replaceAll("httproute.shop.|_0", ""))
                .containsExactly("exact", "narrow", "wide", "r7", "r6", "r5", "r4", "r3", "r2", "r1", "r0", "late");
    }

    @Test
    void aListenerNeverGetsTheHostsOfANarrowerOne() {
        cluster.apply(
                gateway(
                        "edge",
                        "{ name: all, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }, { name: own, port: 80, protocol: HTTP, hostname: '*.own.test' }"),
                httpRoute("other/r", "a.own.test, '*.test'", "{}"));
        assertThat(routes()).singleElement().satisfies(route -> {
            assertThat(route.host()).isEqualTo("*.test");
            assertThat(route.match().not().get(0).hosts()).containsExactly("*.own.test");
        });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "matchLabels: { team: a }|1",
                "matchLabels: { team: b }|0",
                "matchExpressions: [ { key: team, operator: In, values: [ a ] } ]|1",
                "matchExpressions: [ { key: team, operator: NotIn, values: [ a ] } ]|0",
                "matchExpressions: [ { key: x, operator: DoesNotExist } ]|1",
                "matchExpressions: [ { key: x, operator: Exists } ]|0",
                "matchExpressions: [ { key: team, operator: Like } ]|0"
            })
    void aSelectorChoosesNamespaces(String selector, int attached) {
        String edge = gateway(
                "edge",
                "{ name: a, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: Selector, selector: { "
                        + selector + " } } } }");
        cluster.apply(edge, APP, "{ kind: Namespace, metadata: { name: shop, labels: { team: a } } }");
        assertThat(routes()).hasSize(attached);
        assertThat(cluster.status(edge).at("/listeners/0/attachedRoutes").asInt())
                .isEqualTo(attached);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "filters: [ { type: ExtensionRef } ]",
                "retry: { attempts: 2 }",
                "backendRefs: [ { name: app, port: 80, filters: [ {} ] } ]",
                "filters: [ { type: RequestHeaderModifier, requestHeaderModifier: { set: [ { name: A, value: \"a\\r\\nB: b\" } ] } } ]",
                "filters: [ { type: RequestHeaderModifier, requestHeaderModifier: { set: [ { name: Content-Length, value: '1' } ] } } ]"
            })
    void aRuleThatCannotBeServedRefusesItsRequests(String members) {
        cluster.apply(httpRoute(
                "app", "", "{ matches: [ { path: { value: /admin } } ], " + members + " }, { " + TO_APP + " }"));
        assertThat(routes().get(0).action().describe()).contains("respond", "500");
        assertThat(routes().get(1).pool()).isEqualTo("shop.app.80");
        assertThat(reasons(APP)).containsExactly("Accepted", "ResolvedRefs", "UnsupportedValue");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "timeouts: { request: 1m30s, backendRequest: 0s }|timeouts",
                "filters: [ { type: CORS, cors: { allowOrigins: [ '*' ], allowCredentials: true, maxAge: 2000000000 } } ]|cors",
                TO_APP
                        + ", filters: [ { type: RequestMirror, requestMirror: { backendRef: { name: b, port: 80 }, fraction: { numerator: 1, denominator: 3 } } } ]|33.33",
                "filters: [ { type: URLRewrite, urlRewrite: { path: { replaceFullPath: /$1 } } } ]|/$$1",
                "filters: [ { type: RequestRedirect, requestRedirect: { scheme: https, path: { replaceFullPath: /new } } } ]|/new",
                "backendRefs: [ { name: app, port: 80, weight: 1000000 }, { name: app, port: 80, weight: 1000000 }, { name: b, port: 80, weight: 10 } ]|shop.b.80 weight 5"
            })
    void aRuleBecomesPolicies(String members, String described) {
        cluster.apply(service("b"), httpRoute("app", "", "{ " + members + " }"));
        assertThat(cluster.warnings()).isEmpty();
        assertThat(routes().get(0).policies().all())
                .anyMatch(policy -> policy.describe().contains(described));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "name: none, port: 80|BackendNotFound",
                "name: app, port: 81|BackendNotFound",
                "name: internal, port: 80|BackendNotFound",
                "name: none, namespace: other, port: 80|RefNotPermitted",
                "name: app, kind: Secret|InvalidKind",
                "name: alias, port: 80|InvalidKind"
            })
    void anInvalidBackendGetsNoPool(String reference, String reason) {
        cluster.apply(
                service("internal"),
                object("Service", "alias", "spec: { type: ExternalName, ports: [ { port: 80 } ] }"),
                httpRoute("app", "", "{ backendRefs: [ { " + reference + " } ] }"));
        assertThat(cluster.listener("web").pools()).isEmpty();
        assertThat(reasons(APP)).containsExactly("Accepted", reason);
    }

    @Test
    void aCertificateOfAnotherNamespaceNeedsItsOwnGrant() {
        String edge = gateway(
                "edge",
                "{ name: a, port: 443, protocol: HTTPS, tls: { certificateRefs: [ { name: tls, namespace: other } ] } }");
        cluster.apply(
                edge,
                secret("other/tls", Certificates.ecdsa("a.test")),
                grant("other", "HTTPRoute", "Secret"),
                grant("other", "Gateway", "Service"));
        assertThat(reasons(edge)).contains("RefNotPermitted");
        cluster.apply(grant("other", "Gateway", "Secret"));
        assertThat(cluster.listener("secure").tls().hostCertificates()).hasSize(1);
        cluster.delete(grant("other", "Gateway", "Secret"));
        assertThat(cluster.listener("secure").tls().hostCertificates()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"80, another Gateway", "443, the configuration file", "9900, the configuration file"})
    void aTakenPortFailsOnlyTheYoungerGateway(int port, String owner) {
        String late = gateway("a", HTTP.replace("80", "" + port));
        cluster.apply(late, APP);
        assertThat(reasons(late)).contains("PortUnavailable");
        assertThat(cluster.warnings()).singleElement().asString().contains("Gateway shop/a", owner);
        assertThat(routes()).hasSize(1);
    }

    @Test
    void aGatewayKeepsTheAddressInItsStatus() {
        String kept = gateway("b", HTTP).replace("spec:", "status: { addresses: [ { value: 10.0.5.1 } ] }, spec:");
        TestCluster own = new TestCluster("addresses: 10.0.5.0/30, listener-defaults: { max-connections: 7 }")
                .apply(CLASS, gateway("a", HTTP), gateway("c", HTTP), kept);
        assertThat(own.listener("gateway.shop.a_80").binds())
                .containsExactly(new InetSocketAddress(IpLiteral.parseOrNull("10.0.5.2"), 80));
        assertThat(own.listener("gateway.shop.b_80").maxConnections()).isEqualTo(7);
        assertThat(own.status(gateway("c", HTTP)).findValuesAsString("reason")).contains("AddressNotAssigned");
    }

    @Test
    void endpointsFollowTheirConditionsAndTheBackupZones() {
        String backup = ", { addresses: [ 10.1.0.2 ], zone: b, conditions: { ready: %s } }";
        cluster.apply(
                APP,
                service("app", "millrace.io/backup-zones: 'b, c'"),
                slice("app", 8080, "{ addresses: [ 10.1.0.1 ], zone: a }" + backup.replace("%s", "false")));
        assertThat(endpoints()).containsExactly("0 10.1.0.1 READY");
        String leaving =
                "{ addresses: [ 10.1.0.1 ], zone: a, conditions: { ready: false, serving: true, terminating: true } }";
        cluster.apply(slice("app", 8080, leaving + backup.replace("%s", "true")));
        assertThat(endpoints()).containsExactly("0 10.1.0.1 DRAINING", "1 10.1.0.2 READY");
        cluster.apply(slice("app", 8080, leaving + backup.replace("%s", "false")));
        assertThat(endpoints()).containsExactly("0 10.1.0.1 READY", "1 10.1.0.2 DOWN");
        cluster.apply(slice("app", 8080, ""));
        assertThat(endpoints()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, 9900, 1",
        "10.9.9.9, 9900, 1",
        "10.8.8.8, 9900, 1",
        "10.9.9.9, 80, 1",
        "10.9.9.9, 8080, 9900",
        "localhost, 9900, 1",
        "a.test, 8080, 1"
    })
    void anEndpointCannotBeMillraceOrAHostName(String address, int port, int checkPort) {
        cluster.apply(
                APP,
                service("app", "millrace.io/health-check: /, millrace.io/health-check-port: '" + checkPort + "'"),
                slice("system/edge", 80, "{ addresses: [ 10.8.8.8 ] }"),
                slice("app", port, "{ addresses: [ " + address + " ] }, { addresses: [ 10.1.0.1 ] }"));
        assertThat(endpoints()).containsExactly("0 10.1.0.1 READY");
    }

    @Test
    void annotationsReplaceTheDefaultHealthCheckUnlessTheyAreWrong() {
        cluster.apply(APP);
        HealthCheckConfig byDefault = pool().healthCheck();
        cluster.apply(
                service(
                        "app",
                        "millrace.io/health-check: /up, millrace.io/health-check-host: a.test, millrace.io/health-check-interval: 30s"));
        assertThat(pool().healthCheck().timing().interval()).hasSeconds(30);
        cluster.apply(service("app", "millrace.io/health-check: 'off'"));
        assertThat(pool().healthCheck()).isNull();
        cluster.apply(service("app", "millrace.io/health-check: command, millrace.io/backup-zone: b"));
        assertThat(pool().healthCheck()).isNotNull().isEqualTo(byDefault);
        assertThat(cluster.warnings()).hasSize(2).allMatch(text -> text.startsWith("Service shop/app: "));
    }

    @Test
    void statusKeepsTheEntriesOfOthersAndDropsOurStaleOnes() {
        String route = object("HTTPRoute", "app", """
                spec: { parentRefs: [ { name: edge }, { name: second } ] }, status: { parents: [
                  { parentRef: { name: edge }, controllerName: millrace.io/controller, conditions: [
                    { type: Accepted, status: 'True', lastTransitionTime: then }, { type: Audited } ] },
                  { parentRef: { name: gone }, controllerName: millrace.io/controller },
                  { parentRef: { name: second }, controllerName: millrace.io/controller },
                  { parentRef: { name: theirs }, controllerName: a.test/other } ] }""");
        JsonNode status = cluster.apply(route, gateway("second", HTTP).replace("millrace", "internal"))
                .status(route);
        assertThat(status.findValuesAsString("name")).containsExactly("edge", "second", "theirs");
        assertThat(status.findValuesAsString("lastTransitionTime")).containsExactly("then", "now");
        assertThat(status.findValuesAsString("type")).containsExactly("Accepted", "ResolvedRefs", "Audited");
    }

    @Test
    void aChangeLeavesOtherRecordsAsTheyAre() {
        RouteConfig route = cluster.apply(APP).listener("web").routes().get(0);
        cluster.apply(slice("app", 8080));
        PoolConfig pool = pool();
        cluster.apply(
                service("b"),
                httpRoute("b", "", "{ backendRefs: [ { name: b, port: 80 } ] }"),
                APP.replace("spec:", "status: { parents: [] }, spec:"));
        assertThat(routes()).hasSize(2).first().isSameAs(route);
        assertThat(pool()).isSameAs(pool);
    }

    @Test
    void anySequenceOfChangesGivesWhatAFreshTranslationGives() {
        List<String> manifests = List.of(
                CLASS,
                APP,
                service("app"),
                service("app", "millrace.io/health-check: /"),
                service("other/b"),
                slice("app", 81),
                slice("app", 82),
                slice("other/b", 83),
                grant("other", "HTTPRoute", "Service"),
                gateway("edge", HTTP),
                gateway("edge", HTTP.replace("80", "81, hostname: a.test")),
                gateway("rival", HTTP),
                httpRoute("app", "b.test", "{ " + TO_APP + " }"),
                httpRoute(
                        "b",
                        "",
                        "{ backendRefs: [ { name: b, namespace: other, port: 80 }, { name: app, port: 80 } ] }"));
        Random random = new Random(62);
        Set<Integer> sizes = new HashSet<>();
        for (int step = 0; step < 300; step++) {
            String manifest = manifests.get(random.nextInt(manifests.size()));
            if (random.nextInt(4) == 0) {
                cluster.delete(manifest);
            } else {
                cluster.apply(manifest);
            }
            if (random.nextBoolean()) {
                Translation kept = cluster.translate();
                assertThat(kept).as("step %d", step).isEqualTo(cluster.translateAfresh());
                sizes.add(kept.config().pools().size());
            }
        }
        assertThat(sizes).containsOnly(1, 2, 3);
    }

    @Test
    void aNamespaceCannotFillTheStore() {
        ObjectStore store = TestCluster.storeInUse(20_000);
        IntStream.range(0, 50).forEach(i -> store.put(ObjectKind.SERVICE, Manifests.parse(service("s" + i))));
        store.put(ObjectKind.SERVICE, Manifests.parse(service("other/a")));
        assertThat(store.ignored())
                .hasSizeGreaterThan(30)
                .allMatch(key -> key.namespace().equals("shop"));
        store.remove(new ObjectKey(ObjectKind.SERVICE, "shop", "s0"));
        store.remove(new ObjectKey(ObjectKind.SERVICE, "shop", "s1"));
        store.put(ObjectKind.SERVICE, Manifests.parse(service("s49")));
        assertThat(store.get(new ObjectKey(ObjectKind.SERVICE, "shop", "s49"))).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"a{900}, 1", "\\pL, 300", "(?=a), 1"})
    void aRouteWithTooManyExpressionsFailsAlone(String part, int repeats) {
        String match = "{ path: { type: RegularExpression, value: '/" + part.repeat(repeats) + "' } }, ";
        String large = httpRoute("large", "a, b, c, d, e, f, g, h", "{ matches: [ " + match.repeat(64) + " ] }");
        cluster.apply(large, APP);
        assertThat(cluster.warnings()).singleElement().asString().contains("shop/large", "16 MiB");
        assertThat(reasons(large)).contains("UnsupportedValue");
        assertThat(routes()).map(RouteConfig::name).containsExactly("kubernetes.closed_0", "httproute.shop.app_0");
    }

    @Test
    void aNamespaceCannotFillTheMemoryWithRoutes() {
        String rule = "{ matches: [ { path: { type: RegularExpression, value: '/a{900}' } } ] }";
        cluster.apply(
                gateway("edge", HTTP.replace("}", ", allowedRoutes: { namespaces: { from: All } } }")),
                httpRoute("old", "", rule),
                httpRoute("app", "", rule),
                httpRoute("other/a", "", "{}"));
        assertThat(cluster.translateWithin(200_000).allWarnings())
                .containsExactly("HTTPRoute shop/app: the routes of its namespace take too much memory");
        cluster.delete(httpRoute("old", "", rule));
        assertThat(cluster.translateWithin(200_000).allWarnings()).isEmpty();
    }

    @Test
    void aRuleKeepsServingWhenItsMirrorBecomesABackend() {
        cluster.apply(
                httpRoute(
                        "app",
                        "",
                        "{ " + TO_APP
                                + ", filters: [ { type: RequestMirror, requestMirror: { backendRef: { name: app, port: 80 } } } ] }"));
        assertThat(routes().get(0).pool()).isEqualTo("shop.app.80");
        assertThat(cluster.warnings()).singleElement().asString().contains("mirror to shop.app.80 is left out");
    }

    @ParameterizedTest
    @CsvSource({"8080, 1", "8081, 0"})
    void aRenamedPortKeepsItsPodsUntilTheSliceFollows(int targetPort, int pods) {
        cluster.apply(
                APP, slice("app", 8080), service("app").replace("name: http", "name: web, targetPort: " + targetPort));
        assertThat(endpoints()).hasSize(pods);
    }

    @Test
    void aRouteWithMoreEndpointsThanTheHeapHoldsFailsAlone() {
        List<String> pods = IntStream.range(1, 40)
                .mapToObj(i -> "{ addresses: [ 10.1.0." + i + " ] }")
                .toList();
        cluster.apply(
                service("large"), slice("large", 8080, String.join(", ", pods)), APP.replace("app", "large"), APP);
        Translation result = cluster.translateWithin(200_000);
        assertThat(result.allWarnings()).singleElement().asString().startsWith("HTTPRoute shop/large: not served");
        assertThat(result.config().pools()).map(PoolConfig::name).containsExactly("shop.internal.80", "shop.app.80");
    }
}

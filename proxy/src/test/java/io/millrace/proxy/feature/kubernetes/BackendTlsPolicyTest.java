package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.CLASS;
import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.portRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.tlsPolicy;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Certificates;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status of a BackendTLSPolicy, and which pools it changes. */
class BackendTlsPolicyTest {
    private static final String SYSTEM = "hostname: app.test, wellKnownCACertificates: System";
    private static final String POLICY = tlsPolicy("p", "app", SYSTEM);
    private static final String BACKEND = "{ name: app, port: 80 }";
    private static final String ROUTE = portRoute("HTTP", "r", "shop/edge", BACKEND);

    private final TestCluster cluster = new TestCluster("pool-defaults: { health-check: { type: http } }")
            .apply(
                    CLASS,
                    ROUTE,
                    gateway(
                            "edge",
                            "{ name: h, port: 8080, protocol: HTTP }, { name: u, port: 53, protocol: UDP }, { name: t, port: 8443, protocol: TLS, tls: { mode: Passthrough } }"),
                    Manifests.object(
                            "Service",
                            "app",
                            "spec: { ports: [ { name: web, port: 80 }, { name: dns, port: 80, protocol: UDP } ] }"));

    private List<String> pools() {
        return cluster.config().pools().stream()
                .skip(1)
                .map(pool -> pool.name()
                        + (pool.upstream().tls() == null
                                ? ""
                                : " " + pool.upstream().tls().serverName()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "app, sectionName: web|wellKnownCACertificates: System|Accepted ResolvedRefs|shop.app.80.verified app.test;shop.app.80.udp",
                "app|wellKnownCACertificates: System|Accepted ResolvedRefs|shop.app.80.verified app.test",
                "app, sectionName: dns|wellKnownCACertificates: System|Invalid ResolvedRefs|shop.app.80",
                "app, sectionName: wev|wellKnownCACertificates: System|TargetNotFound TargetNotFound|''",
                "app|wellKnownCACertificates: a.test/set|Invalid ResolvedRefs|''",
                "app|caCertificateRefs: [ { kind: ConfigMap, name: no }, { kind: Secret, name: ca } ]|Accepted InvalidCACertificateRef|shop.app.80.verified app.test"
            })
    void theStatusAndThePoolsFollowThePolicy(String target, String cas, String reasons, String pools) {
        String policy = tlsPolicy("p", target, "hostname: app.test, " + cas);
        cluster.apply(
                policy,
                portRoute("UDP", "r", "shop/edge", BACKEND),
                Manifests.object(
                        "Secret",
                        "ca",
                        "data: { ca.crt: '"
                                + Manifests.base64(Certificates.authority().getCertificatePEM()) + "' }"));
        assertThat(String.join(" ", cluster.status(policy).findValuesAsString("reason")))
                .isEqualTo(reasons);
        assertThat(String.join(";", pools())).isEqualTo(pools);
    }

    @Test
    void anIngressAndATlsRouteKeepPoolsOfTheirOwn() {
        cluster.apply(
                POLICY,
                Manifests.INGRESS_CLASS,
                Manifests.ingress("app", "a.test", "/"),
                portRoute("TLS", "r", "shop/edge", BACKEND));
        assertThat(pools()).containsExactly("shop.app.80.verified app.test", "shop.app.80.tls", "shop.app.80");
    }

    @Test
    void aPolicyOfTheFirstApiVersionClosesItsService() {
        cluster.apply(Manifests.object(
                "BackendTLSPolicy", "p", "spec: { targetRef: { group: core, kind: Service, name: app }, tls: {} }"));
        assertThat(pools()).isEmpty();
    }

    @Test
    void whileTheListFailsOnlyPortsInUseAreServed() {
        assertThat(pools()).containsExactly("shop.app.80");
        cluster.setPoliciesUnknown(true);
        cluster.apply(service("new"), portRoute("HTTP", "s", "shop/edge", "{ name: new, port: 80 }"));
        assertThat(pools()).containsExactly("shop.app.80");
        cluster.setPoliciesUnknown(false);
        assertThat(pools()).containsExactly("shop.app.80", "shop.new.80");
    }

    @Test
    void theAncestorsKeepThoseOfOthersAndNeverExceedSixteen() {
        String entry =
                "{ controllerName: %s, ancestorRef: { group: gateway.networking.k8s.io, kind: Gateway, namespace: shop, name: %s } }";
        String before = POLICY.replace(
                "spec:",
                "status: { ancestors: %s }, spec:"
                        .formatted(List.of(
                                entry.formatted("other.test/c", "theirs"),
                                entry.formatted("millrace.io/controller", "gone"),
                                entry.formatted("millrace.io/controller", "second-class"))));
        cluster.apply(POLICY, gateway("second-class", "").replace("millrace", "second"));
        assertThat(cluster.status(before).findValuesAsString("name")).containsExactly("theirs", "second-class", "edge");

        for (int n = 0; n < 16; n++) {
            cluster.apply(
                    gateway("g" + n, "{ name: h, protocol: HTTP, port: " + (7000 + n) + " }"),
                    portRoute("HTTP", "r" + n, "shop/g" + n, BACKEND));
        }
        assertThat(cluster.status(before).findValuesAsString("name"))
                .hasSize(16)
                .startsWith("theirs", "second-class");
        assertThat(cluster.warnings()).singleElement().asString().contains("17 Gateways");
    }
}

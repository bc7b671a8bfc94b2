package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Tenants.GUARD;
import static io.millrace.proxy.feature.kubernetes.Tenants.certificate;
import static io.millrace.proxy.feature.kubernetes.Tenants.edge;
import static io.millrace.proxy.feature.kubernetes.Tenants.route;
import static io.millrace.proxy.feature.kubernetes.Tenants.secureIngress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What namespaces may still share, and how the owners of hosts survive an upgrade. */
class HostOwnersTest {
    private static final String VERSION_1 = "# Namespaces and their hosts, earliest first\n";
    private static final String BANK = secureIngress("bank/own", "a.test", GUARD, "/admin");
    private static final String GUEST = route("HTTPRoute", "guest/r", "a.test", "/");
    private static final String CHALLENGE = "/.well-known/acme-challenge/t";
    private static final String SOLVER =
            ingress("bank/solver", "a.test", "", "Exact " + CHALLENGE + " cm-acme-http-solver-x");
    private static final String PLAIN = Manifests.gateway(
            "guest/plain", "{ name: web, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }");

    private final TestCluster cluster =
            Tenants.cluster(1 << 26).apply(edge("infra", "")).recordHosts();

    private String get(String host, String path) {
        return new Outcomes(cluster.translate()).of(host, path);
    }

    private List<X509Certificate> certificates(String host) {
        return new Outcomes(cluster.translate()).certificates(host);
    }

    @Test
    void aLaterRouteGetsWhatTheIngressLeavesEvenBeforeTheRecordIsWritten() {
        cluster.apply(BANK, GUEST);
        assertThat(List.of(get("a.test", "/admin"), get("a.test", "/")))
                .containsExactly("bank.app guarded", "guest.app");
        assertThat(cluster.warnings())
                .anyMatch(text -> text.startsWith("HTTPRoute guest/r: on a.test it gets no request"));
        cluster.recordHosts().delete(BANK);
        assertThat(get("a.test", "/admin")).isEqualTo("guest.app");
    }

    @Test
    void routesMergeWithoutARecordAndBesideASolver() {
        cluster.apply(route("HTTPRoute", "bank/r", "a.test", "/"), route("HTTPRoute", "guest/r", "a.test", "/api"));
        assertThat(get("a.test", "/api")).isEqualTo("guest.app");
        assertThat(cluster.hostRecord().wanted()).isEqualTo(cluster.hostRecord().stored());
        cluster.apply(SOLVER);
        assertThat(get("a.test", "/api")).isEqualTo("guest.app");
    }

    @Test
    void aNamespaceMovesFromItsIngressToASharedGateway() {
        cluster.apply(ingress("bank/own", "a.test", GUARD, "Prefix / app"))
                .recordHosts()
                .apply(edge("infra", "a.test"));
        assertThat(cluster.warnings())
                .singleElement()
                .asString()
                .contains("infra/edge", "certificate for a.test is ignored");
        cluster.apply(route("HTTPRoute", "bank/r", "a.test", "/"));
        assertThat(get("a.test", "/")).isEqualTo("bank.app");
        assertThat(certificates("a.test")).containsExactly(certificate("infra"));
    }

    @Test
    void aRouteUnderAForeignWildcardIsNotAcceptedAndSkipsItsOwnWildcard() {
        cluster.apply(
                secureIngress("bank/own", "*.test", GUARD, "/admin"),
                GUEST,
                route("HTTPRoute", "guest/wide", "*.test", "/"));
        assertThat(cluster.status(GUEST).findValuesAsString("reason")).contains("NotAllowedByListeners");
        assertThat(List.of(get("a.test", "/"), get("b.test", "/"))).containsExactly(Outcomes.CLOSED, "guest.app");
    }

    @Test
    void aRouteWithoutAHostGoesBeforeADefaultBackend() {
        cluster.apply(
                object(
                        "Ingress",
                        "bank/rest",
                        "spec: { ingressClassName: millrace, defaultBackend: " + Ingresses.backend("app") + " }"),
                route("HTTPRoute", "guest/r", "", "/api"));
        assertThat(List.of(get("a.test", "/"), get("a.test", "/api"))).containsExactly("bank.app", "guest.app");
    }

    @Test
    void aRouteKeepsItsHostWhileItsListenerLacksACertificate() {
        cluster.apply(GUEST).delete(object("Secret", "infra/tls", ""));
        cluster.apply(BANK, secureIngress("bank/wide", "*.test", "", "/"));
        assertThat(get("a.test", "/admin")).isEqualTo(Outcomes.CLOSED);
    }

    @ParameterizedTest
    @CsvSource({"bank, closed", "guest, guest.app"})
    void aRouteThatIsNotServedLeavesItsRequestsOnlyToIngressesOfItsNamespace(String namespace, String outcome) {
        cluster.apply(route("HTTPRoute", "guest/r", "", "/"), ingress(namespace + "/rest", "", "", "Prefix / app"))
                .delete(object("Secret", "infra/tls", ""));
        assertThat(get("a.test", "/")).isEqualTo(outcome);
    }

    @Test
    void aRouteKeepsItsHostWhenAWildcardReturnsFromAnotherClass() {
        String wildcard = secureIngress("bank/own", "*.test", "", "/");
        cluster.apply(GUEST, wildcard)
                .recordHosts()
                .apply(wildcard.replace("millrace", "nginx"))
                .recordHosts()
                .apply(wildcard);
        assertThat(get("a.test", "/")).isEqualTo("guest.app");
    }

    @Test
    void afterAnUpgradeOlderRoutesAndCertificatesKeepServing() {
        cluster.apply(edge("infra", "*.test"), GUEST, ingress("bank/own", "*.test", "", "Prefix / app"))
                .storeHosts(VERSION_1 + "bank/*.test\n")
                .recordHosts();
        assertThat(List.of(get("a.test", "/"), get("b.test", "/"))).containsExactly("guest.app", "bank.app");
        assertThat(certificates("b.test")).containsExactly(certificate("infra"));
        assertThat(cluster.hostRecord().wanted())
                .isEqualTo(VERSION_1
                        + "# Version 2\ncertificate:infra/*.test\nroute:guest/a.test\nbank/*.test\nport 443 infra\n");
    }

    @Test
    void anUpgradeReturnsACertificateThatAnEditedGatewayHadReplaced() {
        cluster.apply(BANK, ingress("bank/plain", "b.test", "", "Prefix / app"), edge("infra", "a.test", "b.test"))
                .storeHosts(VERSION_1 + "bank/a.test\nbank/b.test\n")
                .recordHosts();
        assertThat(certificates("a.test")).containsExactly(certificate("bank"));
        assertThat(certificates("b.test")).containsExactly(certificate("infra"));
    }

    @Test
    void anUpgradeReturnsARecordedHostThatAnEditedRouteHadTaken() {
        cluster.apply(GUEST, BANK).storeHosts(VERSION_1 + "bank/a.test\n");
        assertThat(get("a.test", "/admin")).isEqualTo("bank.app guarded");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"server-snippet=x", "ingress.kubernetes.io/auth-tls-secret=ca", "canary=true; auth-tls-secret=ca"
            })
    void aGuardOfAWholeHostClosesLaterNamespacesButNoOtherHost(String annotations) {
        String guard = ingress("bank/whole", "a.test", annotations, "Prefix /admin app");
        cluster.apply(
                withSpec("defaultBackend: " + Ingresses.backend("app"), BANK)
                        .replace("\"rules\":[", "\"rules\":[{ host: b.test }, "),
                guard,
                GUEST);
        assertThat(List.of(get("a.test", "/admin"), get("b.test", "/")))
                .containsExactly(Outcomes.CLOSED, "bank.app guarded");
        cluster.recordHosts().apply(BANK);
        assertThat(get("a.test", "/")).isEqualTo(Outcomes.CLOSED);
        cluster.delete(guard);
        assertThat(get("a.test", "/")).isEqualTo("guest.app");
    }

    @Test
    void anAliasReachesNoWiderRuleOfItsNamespace() {
        cluster.apply(
                secureIngress("bank/own", "a.test", GUARD + "; server-alias=b.test, ~^x", "/"),
                secureIngress("bank/wide", "*.test", "", "/"),
                route("HTTPRoute", "bank/r", "", "/"));
        assertThat(List.of(get("b.test", "/"), get("c.test", "/"))).containsExactly("bank.app guarded", "bank.app");
    }

    @ParameterizedTest
    @CsvSource({
        "ImplementationSpecific /admin, Prefix /admin",
        "ImplementationSpecific /admin/, Prefix /admin",
        "Prefix /admin, ImplementationSpecific /admin/"
    })
    void aPathThatLosesToAnotherTypeGetsAnEvent(String open, String guarded) {
        cluster.apply(
                ingress("bank/open", "a.test", "", open + " app"),
                ingress("bank/guarded", "a.test", GUARD, guarded + " app"));
        assertThat(get("a.test", "/admin/users")).isEqualTo("bank.app guarded");
        assertThat(cluster.warnings())
                .singleElement()
                .asString()
                .startsWith("Ingress bank/open")
                .contains("pathType");
    }

    @Test
    void anOlderGatewayCannotBeEditedToTakeAPort() {
        cluster.apply(edge("infra", "").replace("443", "8443"), edge("bank", ""))
                .recordHosts();
        cluster.apply(edge("infra", "")).recordHosts().apply(edge("bank", "a.test"));
        assertThat(cluster.status(edge("infra", "")).findValuesAsString("reason"))
                .contains("PortUnavailable");
        cluster.delete(Manifests.CLASS);
        cluster.recordHosts().apply(Manifests.CLASS);
        assertThat(new Outcomes(cluster.restarted(new Random(1)).translate()).certificates("a.test"))
                .containsExactly(certificate("bank"));
        cluster.delete(edge("bank", ""));
        assertThat(certificates("a.test")).contains(certificate("infra"));
    }

    @Test
    void anEditedRouteOnAnotherListenerGivesItsIngressesNoRightToAHost() {
        String rule = "backendRefs: [ { name: app, port: 80 } ]";
        cluster.apply(PLAIN, plainRoute("guest", "b.test", rule), route("HTTPRoute", "bank/r", "a.test", "/"))
                .recordHosts();
        for (String next : List.of(
                plainRoute("guest", "a.test", rule),
                secureIngress("guest/own", "a.test", "", "/"),
                secureIngress("guest/wide", "*.test", "", "/"),
                plainRoute("bank", "a.test", rule),
                SOLVER)) {
            cluster.apply(next).recordHosts();
            assertThat(get("a.test", "/")).as(next).isEqualTo("bank.app");
            assertThat(certificates("a.test")).as(next).doesNotContain(certificate("guest"));
        }
        cluster.storeHosts(VERSION_1 + "guest/a.test\n").recordHosts();
        assertThat(get("a.test", "/")).as("after an upgrade").isEqualTo("bank.app");
    }

    @Test
    void aWildcardRedirectAdmitsTheSolverOfANamespaceWithARoute() {
        cluster.apply(
                PLAIN,
                plainRoute(
                        "guest",
                        "*.test",
                        "filters: [ { type: RequestRedirect, requestRedirect: { scheme: https } } ]"),
                Manifests.service("bank/cm-acme-http-solver-x"),
                SOLVER);
        assertThat(get("a.test", CHALLENGE)).isEqualTo(Outcomes.CLOSED);
        cluster.delete(SOLVER);
        cluster.apply(route("HTTPRoute", "bank/r", "a.test", "/app"), SOLVER);
        assertThat(get("a.test", CHALLENGE)).isEqualTo("bank.cm-acme-http-solver-x");
    }

    private static String plainRoute(String namespace, String host, String rule) {
        return object(
                "HTTPRoute",
                namespace + "/plain",
                "spec: { parentRefs: [ { name: plain, namespace: guest } ], hostnames: [ '%s' ], rules: [ { %s } ] }"
                        .formatted(host, rule));
    }

    @Test
    void anIngressWithoutAClassIsUsedOnlyWhileOursIsTheDefault() {
        TestCluster small = Tenants.cluster(60_000);
        List<String> unused = IntStream.range(0, 100)
                .mapToObj(n -> object("Ingress", "a" + n + "/x", "spec: {}"))
                .toList();
        unused.forEach(small::apply);
        small.apply(secureIngress("bank/open", "a.test", "", "/"), BANK.replace("millrace", ""));
        assertThat(new Outcomes(small.translate()).of("a.test", "/admin")).isEqualTo("bank.app");

        unused.forEach(small::delete);
        small.apply(Ingresses.CLASS.replace(
                "name: millrace",
                "name: millrace, annotations: { ingressclass.kubernetes.io/is-default-class: 'true' }"));
        assertThat(new Outcomes(small.translateAfresh()).of("a.test", "/admin"))
                .as("before the next list")
                .isEqualTo(Outcomes.CLOSED);
        assertThat(new Outcomes(small.translate()).of("a.test", "/admin")).isEqualTo("bank.app guarded");
    }

    @Test
    void aUsedSecretThatDoesNotFitIsNotReportedAsMissing() {
        TestCluster small =
                Tenants.cluster(50_000).apply(BANK, Ingresses.secret("bank/tls", "tls.crt", "x".repeat(50_000)));
        assertThat(small.warnings()).singleElement().asString().contains("Secret bank/tls", "too much memory");
    }
}

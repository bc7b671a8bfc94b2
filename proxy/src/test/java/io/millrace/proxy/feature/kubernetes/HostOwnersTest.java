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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What namespaces may still share, and how the owners of hosts survive an upgrade. */
class HostOwnersTest {
    private static final String VERSION_1 = "# Namespaces and their hosts, earliest first\n";
    private static final String BANK = secureIngress("bank/own", "a.test", GUARD, "/admin");
    private static final String GUEST = route("HTTPRoute", "guest/r", "a.test", "/");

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
        cluster.apply(
                ingress("bank/solver", "a.test", "", "Exact /.well-known/acme-challenge/t cm-acme-http-solver-x"));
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
        assertThat(cluster.status(GUEST).findValuesAsText("reason")).contains("NotAllowedByListeners");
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
                .isEqualTo(VERSION_1 + "# Version 2\ncertificate:infra/*.test\nroute:guest/a.test\nbank/*.test\n");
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
        assertThat(List.of(get("b.test", "/"), get("c.test", "/"))).containsExactly(Outcomes.CLOSED, "bank.app");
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
    void aUsedSecretThatDoesNotFitIsNotReportedAsMissing() {
        TestCluster small =
                Tenants.cluster(50_000).apply(BANK, Ingresses.secret("bank/tls", "tls.crt", "x".repeat(50_000)));
        assertThat(small.warnings()).singleElement().asString().contains("Secret bank/tls", "too much memory");
    }
}

package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.secret;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.feature.kubernetes.TestCluster;
import io.millrace.proxy.testing.tls.Certificates;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostClaimsTest {
    private static final String WILDCARD = ingress("wild", "*.test", "", "Prefix / a");
    private static final String EXACT = ingress("other/exact", "a.test", "", "Prefix / c");
    private static final String GATEWAY = gateway("edge", "{ name: a, protocol: HTTP, port: 80 }");
    private static final String WILDCARD_ROUTE = httpRoute("wild", "'*.test'", "{}");

    private static TestCluster cluster(String ingressKeys) {
        return new TestCluster("", ingressKeys)
                .apply(Ingresses.CLASS, Manifests.CLASS, service("a"), service("other/c"));
    }

    private static Stream<String> hosts(TestCluster cluster) {
        return cluster.routes("web").stream().map(RouteConfig::host);
    }

    @Test
    void aNameUnderAnOlderWildcardNeedsAReservation() {
        TestCluster cluster = cluster("").apply(WILDCARD, EXACT, ingress("own", "b.test", "", "Prefix / a"));
        assertThat(hosts(cluster)).containsOnly("*.test", "b.test");
        assertThat(cluster.warnings()).singleElement().asString().contains("other/exact", "kubernetes.ingress.hosts");
        cluster.delete(WILDCARD);
        assertThat(hosts(cluster)).contains("a.test");
        assertThat(hosts(cluster("").apply(EXACT, WILDCARD))).contains("a.test");
        assertThat(hosts(cluster("hosts: [ { host: a.test, namespaces: other } ]")
                        .apply(WILDCARD, EXACT)))
                .contains("a.test");
    }

    @ParameterizedTest
    @CsvSource({"80, *.test, false", "81, *.test, true", "80, *.b.test, true"})
    void anIngressCannotTakeANameFromARouteOnItsListener(int port, String host, boolean served) {
        TestCluster cluster = cluster("")
                .apply(
                        gateway("edge", "{ name: a, protocol: HTTP, port: " + port + " }"),
                        httpRoute("wild", "'" + host + "'", "{}"),
                        EXACT);
        assertThat(hosts(cluster).anyMatch("a.test"::equals)).isEqualTo(served);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hostname: a.test   | other | * default                              | HostnameConflict
            hostname: a.test   | shop  | * default, a.test gateway              | NoConflicts
            hostname: "*.test" | other | * default, *.test gateway, a.test none | NoConflicts
            hostname: "*.test" | shop  | * default, *.test gateway              | NoConflicts
            ''                 | other | * default, * gateway, a.test default   | NoConflicts
            ''                 | shop  | * default, * gateway                   | NoConflicts
            """)
    void reservationsHoldForTheCertificatesOfAGateway(String hostname, String listed, String expected, String reason) {
        var own = Certificates.ecdsa("a.test");
        String edge = gateway(
                "edge",
                "{ name: a, port: 443, protocol: HTTPS, tls: { certificateRefs: [ { name: tls } ] }, " + hostname
                        + " }");
        TestCluster cluster = cluster(
                        "default-certificate: system/tls, hosts: [ { host: a.test, namespaces: " + listed + " } ]")
                .apply(edge, secret("tls", own), secret("system/tls", Certificates.ecdsa("default.test")));
        assertThat(cluster.listener("secure").tls().hostCertificates())
                .map(each -> each.pattern()
                        + (each.key() == null
                                ? " none"
                                : each.chain().contains(own.getCertificate()) ? " gateway" : " default"))
                .containsExactlyInAnyOrder(expected.split(", "));
        assertThat(cluster.status(edge).findValuesAsString("reason")).contains(reason);
    }

    @Test
    void onlyARenewalInTheSameSecretHasTheSameSource() {
        TestCluster cluster = cluster("default-certificate: system/tls");
        String edge =
                gateway("edge", "{ name: a, port: 443, protocol: HTTPS, tls: { certificateRefs: [ { name: tls } ] } }");
        Supplier<List<String>> sources = () -> cluster.listener("secure").tls().hostCertificates().stream()
                .map(HostCertificate::source)
                .toList();
        cluster.apply(
                edge, secret("tls", Certificates.ecdsa("a.test")), secret("system/tls", Certificates.ecdsa("a.test")));
        List<String> before = sources.get();
        assertThat(before).hasSize(2).doesNotHaveDuplicates();
        cluster.apply(secret("tls", Certificates.ecdsa("b.test")));
        assertThat(sources.get()).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"0", "1", "70000"})
    void withoutAUsableRecordAnIngressKeepsItsHostFromAYoungerRoute(int damagedLines) {
        TestCluster cluster = cluster("").apply(EXACT, GATEWAY, WILDCARD_ROUTE);
        if (damagedLines > 0) {
            cluster.storeHosts("not a claim//\n".repeat(damagedLines));
        }
        assertThat(hosts(cluster)).contains("a.test");
        assertThat(hosts(cluster.recordHosts())).contains("a.test");
        assertThat(cluster.hostRecord().wanted())
                .isEqualTo(cluster.hostRecord().stored())
                .doesNotContain("//");
    }

    @Test
    void anEditedIngressTakesNothingFromARouteEvenIfNoHostIsRecorded() {
        TestCluster cluster = cluster("").apply(EXACT.replace("millrace", "nginx"), GATEWAY, WILDCARD_ROUTE);
        assertThat(hosts(cluster.recordHosts().apply(EXACT))).doesNotContain("a.test");
    }

    @Test
    void namespacesShareAHostByPathUnderAWildcard() {
        TestCluster cluster = cluster("").apply(WILDCARD, ingress("own", "a.test", "", "Prefix /a a"), EXACT);
        assertThat(cluster.warnings()).isEmpty();
        assertThat(cluster.listener("web").routes())
                .map(RouteConfig::pool)
                .containsSubsequence("shop.a.80", "other.c.80");
    }

    @Test
    void aHostReturnsAfterAChangeOfClassIsRolledBack() {
        TestCluster cluster = cluster("").apply(EXACT, WILDCARD).recordHosts();
        assertThat(hosts(cluster.apply(EXACT.replace("millrace", "nginx")).recordHosts()))
                .doesNotContain("a.test");
        assertThat(hosts(cluster.apply(EXACT))).contains("a.test");
        cluster.delete(EXACT);
        assertThat(cluster.hostRecord().wanted()).doesNotContain("a.test");
    }

    @Test
    void aHostReturnsAfterAReservationIsRolledBack() {
        TestCluster before = cluster("").apply(EXACT, WILDCARD);
        TestCluster mistaken = cluster("hosts: [ { host: a.test, namespaces: typo } ]")
                .apply(EXACT, WILDCARD)
                .storeHosts(before.hostRecord().wanted());
        assertThat(hosts(mistaken)).doesNotContain("a.test");
        assertThat(hosts(before.storeHosts(mistaken.hostRecord().wanted()))).contains("a.test");
    }

    @Test
    void aWildcardThatHasLeftTheClassBlocksNoName() {
        TestCluster cluster = cluster("").apply(WILDCARD).recordHosts();
        assertThat(hosts(cluster.apply(WILDCARD.replace("millrace", "nginx"), EXACT)))
                .containsOnly("a.test");
    }

    @Test
    void aRouteForAnotherHostDoesNotRecomputeRecordedClaims() {
        TestCluster cluster = cluster("").apply(EXACT, GATEWAY).recordHosts();
        var before = cluster.hostRecord();
        assertThat(cluster.apply(httpRoute("new", "b.test", "{}")).hostRecord()).isSameAs(before);
    }
}

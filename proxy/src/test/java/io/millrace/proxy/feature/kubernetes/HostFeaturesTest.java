package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.secret;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Tenants.GUARD;
import static io.millrace.proxy.feature.kubernetes.Tenants.certificate;
import static io.millrace.proxy.feature.kubernetes.Tenants.edge;
import static io.millrace.proxy.feature.kubernetes.Tenants.route;
import static io.millrace.proxy.feature.kubernetes.Tenants.secureIngress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Passthrough, aliases and certificates, which concern a whole host. */
class HostFeaturesTest {
    private static final String PASS = "ssl-passthrough=true";
    private static final String FILE = """
            listeners: [ { name: web, bind: ":80", protocol: http }, { name: secure, bind: ":443", protocol: https, %s } ]
            kubernetes: { server: "http://127.0.0.1:1", ingress: { listeners: [ web, secure ], %s }, external-names: "*" }
            """;

    private TestCluster cluster = Tenants.cluster(1 << 24);

    private Outcomes outcomes() {
        return new Outcomes(cluster.translate());
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("millrace.test.seeds", 16));
    }

    private static String any(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noOtherNamespaceTakesOrOpensAHostWithItsAliases(int seed) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        boolean asks = seed % 2 == 0;
        boolean guarded = seed % 4 < 2;
        cluster.reload(FILE.formatted("", ""));
        cluster.apply(secureIngress("guest/x0", "old.example", "", "/"), edge("infra", ""))
                .recordHosts();
        cluster.apply(
                        secureIngress(
                                "bank/own",
                                "a.test",
                                "server-alias=b.test; from-to-www-redirect=true; ssl-passthrough=" + asks,
                                "/"),
                        secureIngress("bank/admin", "a.test", guarded ? GUARD : "", "/admin"))
                .recordHosts();
        for (int step = 0; step < 6; step++) {
            String name = "guest/x" + random.nextInt(2);
            String host = any(random, "a.test", "b.test", "www.a.test", "www.b.test", "*.test", "c.test", "");
            String annotations =
                    any(random, PASS, "") + "; " + any(random, "", GUARD, "auth-tls-secret=ca", "canary=true") + "; "
                            + any(
                                    random,
                                    "",
                                    "from-to-www-redirect=true",
                                    "server-alias=c.test",
                                    "server-alias=a.test,b.test,www.a.test",
                                    "server-alias=*.test");
            cluster.apply(
                    any(
                            random,
                            service("guest/app"),
                            service("guest/app"),
                            Tenants.externalName(
                                    "guest/app", any(random, "app.bank", "app.bank.svc.cluster.local", "10.1.0.1"))),
                    random.nextInt(4) == 0
                            ? route("HTTPRoute", name, host, "/admin")
                            : secureIngress(name, host, annotations, any(random, "/", "/", "/admin/x")));
            cluster = random.nextInt(4) == 0 ? cluster.restarted(random) : cluster.recordHosts();
            Outcomes outcomes = outcomes();
            for (String own : List.of("a.test", "b.test")) {
                assertThat(outcomes.passthrough(own))
                        .isEqualTo(asks && !guarded ? List.of("bank.app.80.tls") : List.of());
                assertThat(outcomes.of(own, "/admin/x"))
                        .isEqualTo(guarded ? "bank.app guarded" : asks ? Outcomes.CLOSED : "bank.app");
            }
            assertThat(List.of("a.test", "b.test", "www.a.test"))
                    .map(outcomes::certificates)
                    .containsOnly(List.of(certificate("bank")));
            assertThat(outcomes.passthrough("www.a.test")).isEmpty();
            assertThat(outcomes.of("www.a.test", "/admin/x")).isEqualTo(Outcomes.CLOSED);
            assertThat(outcomes.of("c.test", "/")).doesNotContain("bank");
            assertThat(cluster.config().pools())
                    .flatMap(PoolConfig::zones)
                    .flatMap(ZoneConfig::endpoints)
                    .allMatch(each -> "app.bank.".equals(each.hostName())
                            && !each.allowed().test(IpLiteral.parseOrNull("10.1.0.1")));
            assertThat(cluster.warnings()).noneMatch(text -> text.contains("internal error"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            rate-limit: { rate: 1/s } | '' | the listener
            forwarded: { trusted-proxies: 10.0.0.1 } | '' | trusted proxies
            routes: [ { match: { path: /x }, respond: { status: 403 } } ] | '' | configuration file
            routes: [ { match: { host: "*.test" }, respond: { status: 200 } } ] | '' | configuration file
            '' | temporal-redirect=https://b.test/ | keeps requests from the pods
            '' | limit-rps=1 | checks or refuses
            '' | auth-url=http://app.bank.svc/ | checks or refuses
            '' | auth-type=basic | checks or refuses
            '' | auth-tls-secret=ca | checks or refuses
            '' | denylist-source-range=10.0.0.1 | checks or refuses
            '' | server-snippet=location /x { deny all;} | checks or refuses
            '' | configuration-snippet=deny all; | checks or refuses
            """)
    void aGuardThatNeedsHttpEndsPassthrough(String listenerKeys, String ofSibling, String reason) {
        cluster.apply(secureIngress("bank/own", "a.test", PASS + "; " + GUARD, "/"));
        assertThat(outcomes().passthrough("a.test")).hasSize(1);
        cluster.apply(secureIngress("bank/admin", "a.test", ofSibling, "/admin"))
                .reload(FILE.formatted(listenerKeys, ""));
        assertThat(cluster.listener("secure").passthrough()).isEmpty();
        assertThat(cluster.warnings()).anyMatch(text -> text.contains(reason));
    }

    @ParameterizedTest
    @CsvSource({"a.test, /x", "*.test, /", "'', /", "route.test, /", "listener.test, /"})
    void onlyAWholeHostOfItsOwnIsPassedThrough(String host, String path) {
        cluster.apply(
                edge("infra", "", "listener.test"),
                route("HTTPRoute", "bank/r", "route.test", "/x"),
                secureIngress("bank/own", host, PASS, path));
        assertThat(cluster.listener("secure").passthrough()).isEmpty();
        assertThat(cluster.warnings()).anyMatch(text -> text.contains("ssl-passthrough is ignored"));
    }

    /** The client chooses the Host header inside the connection. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            b.test | app | denylist-source-range=10.0.0.1
            b.test | app | auth-type=basic
            b.test | api | auth-tls-secret=ca
            b.test | api | temporal-redirect=https://c.test/
            *.test | api | configuration-snippet=deny all;
            '' | app | limit-rps=1
            """)
    void aGuardOnAnotherHostOfTheServiceEndsPassthrough(String host, String service, String guard) {
        String site = ingress("bank/site", host, GUARD, "Prefix / app");
        cluster.apply(
                service("bank/api"),
                secureIngress("bank/own", "a.test", PASS + "; " + GUARD, "/"),
                site,
                ingress("infra/unrelated", "c.test", guard, "Prefix / app"),
                ingress("guest/later", host, guard, "Prefix /admin app"));
        assertThat(outcomes().passthrough("a.test")).hasSize(1);

        String admin = ingress("bank/admin", host, guard, "Prefix /admin " + service);
        assertThat(cluster.apply(admin).warnings()).anyMatch(text -> text.contains("its namespace also serves"));
        assertThat(outcomes().passthrough("a.test")).isEmpty();

        cluster.delete(admin);
        assertThat(outcomes().passthrough("a.test")).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bank | app: cd | 0
            bank | tier: front | 0
            bank | '' | 0
            guest | app: cd | 1
            """)
    void soDoesAGuardOnAnotherServiceOfTheNamespace(String namespace, String selector, int relays) {
        cluster.apply(
                service("bank/app").replace("spec: {", "spec: { selector: { app: cd },"),
                secureIngress("bank/own", "a.test", PASS, "/"),
                service(namespace + "/ui").replace("spec: {", "spec: { selector: { " + selector + " },"),
                ingress(namespace + "/ui", "b.test", "", "Prefix / ui"));
        assertThat(outcomes().passthrough("a.test")).hasSize(1);

        cluster.apply(ingress(namespace + "/ui", "b.test", GUARD, "Prefix / ui"));
        assertThat(outcomes().passthrough("a.test")).hasSize(relays);
    }

    @ParameterizedTest
    @CsvSource({"a.test, true", "a.test, false", "b.test, true", "b.test, false"})
    void aCertificateRenewalKeepsPassthrough(String host, boolean solverHasService) {
        cluster.apply(
                secureIngress("bank/own", "a.test", PASS, "/"),
                service(solverHasService ? "bank/cm-acme-http-solver-x" : "bank/other"),
                ingress(
                        "bank/solver",
                        host,
                        "whitelist-source-range=0.0.0.0/0,::/0",
                        "Exact /.well-known/acme-challenge/x cm-acme-http-solver-x"));

        assertThat(outcomes().passthrough("a.test")).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"from-to-www-redirect=true", "server-alias=b.test"})
    void aFurtherHostKeepsPassthrough(String annotation) {
        cluster.apply(secureIngress("bank/own", "a.test", PASS + "; " + annotation, "/"));

        assertThat(outcomes().passthrough("a.test")).hasSize(1);
    }

    @Test
    void argoCdIsPassedThroughBesideItsWebInterfaceAndWebhook() {
        String redirect = "force-ssl-redirect=true; backend-protocol=HTTPS";
        cluster.apply(
                service("bank/hook"),
                secureIngress("bank/grpc", "a.test", PASS + "; " + redirect, "/"),
                secureIngress("bank/ui", "b.test", redirect, "/"),
                ingress("bank/hook", "c.test", "", "Prefix /api/webhook hook"));

        assertThat(outcomes().passthrough("a.test")).containsExactly("bank.app.80.tls");
    }

    @Test
    void soDoesAGuardThatNoRouteOfThatHostShows() {
        String own = secureIngress("bank/own", "a.test", PASS, "/");
        for (String other : List.of(
                route("HTTPRoute", "bank/x", "b.test", "/"),
                ingress("bank/x", "reserved.test", GUARD, "Prefix / app"),
                ingress("bank/x", "*.file.test", "", "Prefix / app"),
                withSpec(
                        "defaultBackend: { service: { name: app, port: { number: 80 } } }",
                        ingress("bank/x", "", GUARD)))) {
            cluster.apply(edge("bank", ""), own)
                    .reload(FILE.formatted(
                            other.contains("file.test")
                                    ? "routes: [ { match: { host: x.file.test }, respond: { status: 403 } } ]"
                                    : "",
                            "hosts: [ { host: reserved.test, namespaces: guest } ]"));
            assertThat(outcomes().passthrough("a.test")).hasSize(1);

            cluster.apply(other);
            assertThat(outcomes().passthrough("a.test")).as(other).isEmpty();
            cluster.delete(other);
        }
    }

    @Test
    void aPathThatPassthroughHidesIsReported() {
        cluster.apply(
                service("bank/api"),
                ingress("bank/own", "a.test", PASS + "; app-root=/x", "Prefix / app", "Prefix /api api"));
        assertThat(outcomes().passthrough("a.test")).containsExactly("bank.app.80.tls");
        assertThat(cluster.warnings()).singleElement().asString().contains("also gets", "/api");
    }

    @Test
    void anAliasSurvivesASolverAndYieldsToRulesOfItsOwn() {
        cluster.apply(
                withSpec(
                        "tls: [ { hosts: [ a.test ], secretName: tls } ]",
                        ingress("bank/own", "a.test", GUARD + "; server-alias=b.test", "Prefix / app")),
                service("bank/cm-acme-http-solver-x"),
                ingress("bank/b", "b.test", "", "Exact /.well-known/acme-challenge/x cm-acme-http-solver-x"));
        assertThat(outcomes().of("b.test", "/")).isEqualTo("bank.app guarded");
        assertThat(outcomes().of("b.test", "/.well-known/acme-challenge/x")).contains("solver");
        assertThat(outcomes().certificates("b.test")).containsExactly(certificate("bank"));
        cluster.apply(ingress("bank/b", "b.test", "", "Prefix /b app"));
        assertThat(outcomes().of("b.test", "/")).isEqualTo(Outcomes.CLOSED);
    }

    @ParameterizedTest
    @CsvSource({"bank, ''", "guest, ''", "guest, a.test", "guest, *"})
    void anAliasIsNoWayPastAGuardOfTheWholeHost(String namespace, String shared) {
        cluster.reload(
                FILE.formatted("", shared.isEmpty() ? "" : "hosts: [ { host: '" + shared + "', namespaces: '*' } ]"));
        for (String guard : List.of("auth-tls-secret=ca", "server-snippet=location /x { deny all;}")) {
            cluster.apply(
                    secureIngress("bank/whole", "a.test", guard, "/other"),
                    secureIngress(namespace + "/own", "a.test", "server-alias=b.test", "/"));
            assertThat(outcomes().of("b.test", "/x")).matches("closed|.* guarded");
        }
    }

    @Test
    void anAliasThatIsReservedForOthersReachesNoWiderRule() {
        cluster.reload(FILE.formatted("", "hosts: [ { host: b.test, namespaces: guest } ]"));
        cluster.apply(
                secureIngress("bank/own", "a.test", GUARD + "; server-alias=b.test", "/"),
                secureIngress("bank/wide", "*.test", "", "/"));
        assertThat(outcomes().of("b.test", "/")).isEqualTo(Outcomes.CLOSED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLastUsablePairServesUntilItsSecretIsDeleted(boolean byGateway) {
        X509Bundle next = Certificates.ecdsa("a.test");
        String half = secret("bank/tls", next)
                .replace(
                        Manifests.base64(next.getPrivateKeyPEM()),
                        Manifests.base64(Certificates.ecdsa("b.test").getPrivateKeyPEM()));
        cluster.apply(byGateway ? edge("bank", "a.test") : secureIngress("bank/own", "a.test", "", "/"))
                .translate();
        assertThat(cluster.apply(half).warnings()).anyMatch(text -> text.contains("last usable"));
        assertThat(outcomes().certificates("a.test")).containsExactly(certificate("bank"));
        assertThat(cluster.apply(secret("bank/tls", next)).warnings()).noneMatch(text -> text.contains("last usable"));
        cluster.apply(half);
        assertThat(outcomes().certificates("a.test")).containsExactly(next.getCertificate());
        cluster.delete(half);
        assertThat(outcomes().certificates("a.test")).containsExactly(certificate("default"));
        cluster.apply(half);
        assertThat(outcomes().certificates("a.test")).containsExactly(certificate("default"));
    }
}

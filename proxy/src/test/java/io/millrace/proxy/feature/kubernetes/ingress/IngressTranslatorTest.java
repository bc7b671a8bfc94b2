package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.feature.kubernetes.TestCluster;
import io.millrace.proxy.testing.tls.Certificates;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IngressTranslatorTest {

    private final TestCluster cluster = new TestCluster("publish-service: system/edge")
            .apply(Ingresses.CLASS, Manifests.service("a"), Manifests.service("b"), Manifests.service("other/c"));

    private static String app(String annotations) {
        return ingress("app", "a.test", annotations, "Prefix / a");
    }

    private List<RouteConfig> routes() {
        return cluster.routes("secure");
    }

    private String firstAction() {
        return routes().get(0).action().describe();
    }

    @Test
    void theClassComesFromTheFieldTheAnnotationOrTheDefault() {
        String field = "\"ingressClassName\":\"millrace\",";
        cluster.apply(app("").replace("millrace", "nginx"));
        assertThat(routes()).isEmpty();
        cluster.apply(app("kubernetes.io/ingress.class=millrace").replace(field, ""));
        assertThat(routes()).hasSize(2);
        cluster.apply(app("").replace(field, ""));
        assertThat(routes()).isEmpty();
        cluster.apply(Ingresses.CLASS.replace(
                "name:", "annotations: { ingressclass.kubernetes.io/is-default-class: 'true' }, name:"));
        assertThat(routes()).hasSize(2);
        cluster.apply(app(""), Ingresses.CLASS.replace("millrace.io", "other.test"));
        assertThat(routes()).isEmpty();
    }

    @Test
    void tooManyExpressionsCloseTheirPathsWithoutKeepingThem() {
        cluster.apply(ingress(
                "app",
                "a.test",
                "use-regex=true",
                IntStream.range(0, 150)
                        .mapToObj(i -> "ImplementationSpecific /" + i + "/a{950} a")
                        .toArray(String[]::new)));
        assertThat(cluster.warnings()).singleElement().asString().contains("503", "16 MiB");
        assertThat(routes())
                .hasSize(151)
                .allMatch(route ->
                        route.pool() == null && route.match().pathRegexes().isEmpty());
    }

    @Test
    void theDefaultBackendServesWhileThereIsNoPod() {
        cluster.apply(app("default-backend=b"));
        assertThat(routes().get(0).pool()).isEqualTo("shop.b.80");
        cluster.apply(Manifests.slice("a", 8080));
        assertThat(routes().get(0).pool()).isEqualTo("shop.a.80");
    }

    @Test
    void theStatusHasThePublishedAddresses() {
        String status = "{\"loadBalancer\":{\"ingress\":[{\"ip\":\"192.0.2.1\"},{\"hostname\":\"lb.test\"}]}}";
        cluster.apply(app(""), Manifests.object("Service", "system/edge", "status: " + status));
        assertThat(cluster.status(app(""))).hasToString(status);
    }

    @Test
    void theOldestKeepsItsPathItsCertificateAndItsRoutes() {
        String tls = "tls: [ { hosts: [ '*.test' ], secretName: tls } ]";
        var own = Certificates.ecdsa("a.test");
        cluster.apply(Manifests.secret("tls", own), withSpec(tls, app("")));
        RouteConfig before = routes().get(0);
        cluster.apply(
                Manifests.secret("other/tls", Certificates.ecdsa("a.test")),
                withSpec(tls, ingress("other/late", "a.test", "", "Prefix / c")));
        assertThat(routes()).first().isSameAs(before);
        assertThat(cluster.listener("secure").tls().hostCertificates())
                .map(each -> each.chain().get(0))
                .containsExactly(own.getCertificate());
        assertThat(cluster.warnings()).hasSize(2).allMatch(text -> text.startsWith("Ingress other/late"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            proxy-body-size=8M | max-body: 8388608
            proxy-body-size=2m; ingress.kubernetes.io/proxy-body-size=0 | max-body: 2097152
            proxy-read-timeout=3600 | timeouts:
            proxy-connect-timeout=30 | PT30S
            proxy-connect-timeout=31s | PT31S
            ssl-passthrough=false; custom-http-errors= | shop.a.80
            auth-url=http://a.shop.svc/; auth-signin=/in?rd=$request_uri$is_args$args | auth: forward
            proxy-buffering=on | buffering:
            proxy-request-buffering=off | buffering: off
            backend-protocol=GRPC | shop.a.80.h2
            backend-protocol=HTTPS | verify=false
            upstream-vhost=inner.test:81 | inner.test:81
            limit-connections=3 | concurrency-limit
            limit-rate=100; limit-rate-after=1 | response-rate
            proxy-next-upstream=error timeout | shop.a.80
            proxy-next-upstream=error http_502 non_idempotent; proxy-next-upstream-tries=2 | 502
            proxy-next-upstream=off | retries
            mirror-target=http://b.shop.svc$request_uri | mirror
            configuration-snippet=proxy_connect_timeout 2m; | PT2M
            limit-rps=10 | burst 51
            whitelist-source-range=0.0.0.0/0,::/0 | allow 0.0.0.0/0
            affinity=cookie; session-cookie-expires=7200; session-cookie-samesite=None | PT2H
            enable-cors=true; cors-allow-origin=https://*.b.test, null | b.test
            proxy-buffer-size=8k; ssl-redirect=false; ingress.kubernetes.io/ssl-redirect=false | shop.a.80
            """)
    void annotationsBecomeSettings(String annotations, String expected) {
        assertThat(cluster.apply(app(annotations)).warnings()).isEmpty();
        assertThat(routes().get(0).policies().all().stream()
                                .map(each -> each.describe())
                                .toList() + " " + cluster.config().pools().get(1))
                .contains(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            auth-tls-secret=ca | does not exist
            auth-tls-secret=other/ca | ReferenceGrant
            auth-tls-secret=A B | names no Secret
            auth-tls-verify-client=on | no auth-tls-secret
            auth-tls-match-cn=CN=a | no auth-tls-secret
            auth-tls-secret=ca; auth-tls-match-cn=CN=(?!a) | RE2
            auth-tls-secret=ca; auth-tls-match-cn=CN=a; auth-tls-verify-client=off | because of auth-tls-match-cn
            proxy-ssl-secret=ca | not supported
            ingress.kubernetes.io/whitelist-source-range=10.0.0.0/8 | prefix
            whitelist-source-range= | blocks
            whitelist-source-range=10.0.0.0/33 | blocks
            whitelist-source-range=office | blocks
            ssl-passthrough=yes | true or false
            enable-modsecurity=true | not supported
            configuration-snippet=include /etc/HASH; | line 1, include
            configuration-snippet=add_header X "HASH ${HOME}"; | no variable
            configuration-snippet=gzip on deny all; | semicolon
            configuration-snippet=if (-f /HASH) { return 403;} | condition
            server-snippet=location /x { proxy_pass http://HASH;} | proxy_pass
            server-snippet=satisfy any; | other Ingresses
            configuration-snippet=if ($args) { client_max_body_size 1k;} | client_max_body_size: nginx does not allow it
            configuration-snippet=if ($args) { proxy_set_header X-A HASH;} | proxy_set_header: nginx does not allow it
            configuration-snippet=if ($args) { if ($uri) { return 403;}} | if: nginx does not allow it
            configuration-snippet=if ($args) { deny all;} | deny: nginx does not allow it
            server-snippet=if ($args) { add_header X-A HASH;} | add_header: nginx does not allow it
            auth-snippet=proxy_set_header X-A HASH;proxy_set_header x-a b; | twice
            auth-snippet=proxy_set_header X_Forwarded_Host HASH; | could be a guard
            rewrite-target=/x?a=1? | final ?
            limit-rps=off | whole number
            upstream-vhost=${HOME} | no variable
            auth-type=digest; auth-secret=slow | basic
            auth-type=basic | names no Secret
            auth-type=basic; auth-secret=other/users | ReferenceGrant
            auth-type=basic; auth-secret=slow | too slow
            auth-type=basic; auth-secret=weak | unsupported password hash
            auth-url=http://127.0.0.1:9900/status | not allowed
            auth-url=https://$host/oauth2/auth | not allowed
            auth-url=http://u:HASH@a.shop.svc/ | not valid
            auth-url=http://c.other.svc/ | ReferenceGrant
            """)
    void whatCannotBeHonouredIsRefused(String annotations, String reason) {
        cluster.apply(
                app(annotations),
                Ingresses.secret("slow", "auth", "u:$2y$17$x" + "HASH".repeat(13)),
                Ingresses.secret("weak", "auth", "u:HASH"));
        assertThat(cluster.warnings())
                .singleElement()
                .asString()
                .contains(reason)
                .doesNotContain("HASH");
        assertThat(firstAction()).isEqualTo("respond: 503");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            websocket-services=a | ''
            client-max-body-size=9m | ''
            ingress.kubernetes.io/ssl-redirect=false | ''
            ingress.kubernetes.io/rewrite-target=/x | ''
            ssl-redirect=yes | ''
            proxy-body-size=100Mi | ''
            proxy-read-timeout=10m | ''
            proxy-read-timeout=0 | ''
            enable-cors=true; cors-allow-origin=https://b.test; cors-allow-credentials=no | enable-cors=true; cors-allow-origin=https://b.test; cors-allow-credentials=false
            app-root=/ | ''
            affinity=cookie; session-cookie-name=a b | affinity=cookie
            enable-cors=true; cors-allow-origin=https://a.test/, https://b.test | enable-cors=true; cors-allow-origin=https://b.test
            enable-cors=true; cors-allow-origin=https://a.test/ | enable-cors=true; cors-allow-origin=,
            """)
    void whatGuardsNothingIsIgnoredWithAWarning(String annotations, String equivalent) {
        assertThat(cluster.apply(app(equivalent)).warnings()).isEmpty();
        List<RouteConfig> expected = routes();
        assertThat(cluster.apply(app(annotations)).warnings())
                .singleElement()
                .asString()
                .contains("is ignored");
        assertThat(routes()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"HTTP, X-Proxy, X-Grpc", "GRPC, X-Grpc, X-Proxy"})
    void theProtocolOfTheBackendSelectsItsDirectives(String protocol, String used, String unused) {
        cluster.apply(app("backend-protocol=" + protocol + "; configuration-snippet=proxy_set_header X-Proxy a;"
                + "proxy_hide_header X-Proxy;grpc_set_header X-Grpc a;grpc_hide_header X-Grpc;"));
        assertThat(routes().get(0).policies().all().toString())
                .containsIgnoringCase(used)
                .doesNotContainIgnoringCase(unused);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server-snippet=x",
                "configuration-snippet=deny all;",
                "auth-snippet=proxy_set_header X-Group staff;",
                "auth-type=basic",
                "canary-by-header=X; canary-by-header-pattern=("
            })
    void aBadCanaryFailsAlone(String annotations) {
        cluster.apply(
                app(""), ingress("canary", "a.test", "canary=true; canary-weight=50; " + annotations, "Prefix / b"));
        assertThat(cluster.warnings()).singleElement().asString().contains("the canary gets no requests");
        assertThat(routes().get(0).pool()).isEqualTo("shop.a.80");
    }

    @Test
    void aYoungerForeignWildcardCertificateServesNoOlderHost() {
        String tls = "tls: [ { secretName: tls } ]";
        cluster.apply(
                app(""),
                withSpec(tls, ingress("no-secret", "b.test", "", "Prefix / a")),
                ingress("other/own", "c.test", "", "Prefix / c"),
                Manifests.secret("other/tls", Certificates.ecdsa("b.test")),
                withSpec(tls, ingress("other/wild", "*.test", "", "Prefix / c")),
                ingress("late", "d.test", "", "Prefix / a"));
        assertThat(cluster.listener("secure").tls().hostCertificates())
                .filteredOn(each -> each.key() == null)
                .map(each -> each.host())
                .containsExactly("a.test", "b.test");
    }

    @Test
    @Tag("kubernetes")
    void aChangeAmongThousandsKeepsTheOtherContributions() {
        IntStream.range(0, 5000).forEach(n -> cluster.apply(ingress("i" + n, "h" + n + ".test", "", "Prefix / a")));
        Set<RouteConfig> before = Collections.newSetFromMap(new IdentityHashMap<>());
        before.addAll(routes());
        cluster.apply(ingress("i7", "h7.test", "", "Prefix / b"));
        assertThat(routes())
                .filteredOn(route -> !before.contains(route))
                .map(RouteConfig::host)
                .containsOnly("h7.test");
    }

    private static String[] paths(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(n -> "Prefix " + prefix + n + " a")
                .toArray(String[]::new);
    }

    @Test
    void anIngressWithTooManyPathsClosesItsSiblings() {
        cluster.apply(app(""), ingress("large", "a.test", "", paths("/", Ingress.MAX_PATHS + 1)));
        assertThat(routes()).map(route -> route.action().describe()).startsWith("respond: 503", "respond: 503");
    }

    private static List<String> openHosts(TestCluster of) {
        return of.listener("web").routes().stream()
                .filter(route -> route.pool() != null)
                .map(RouteConfig::host)
                .toList();
    }

    private static String afterHosts(int count, String ingress) {
        String rules = IntStream.range(0, count)
                .mapToObj(n -> "{ host: h" + n + ".test }, ")
                .collect(Collectors.joining());
        return ingress.replace("\"rules\":[", "\"rules\":[" + rules);
    }

    @Test
    void aHostBeyondTheLimitClosesItsSiblings() {
        cluster.apply(
                app(""),
                ingress("b", "b.test", "", "Prefix / b"),
                afterHosts(Ingress.MAX_PATHS, ingress("large", "a.test", "", "Prefix /admin a")));
        assertThat(openHosts(cluster)).containsExactly("b.test");
    }

    @Test
    void anIngressThatExceedsTheMemoryClosesItsHostsOrElseItsNamespace() {
        String large = ingress("large", "a.test", "auth-realm=" + "x".repeat(80_000), "Prefix /admin a");
        var small = new TestCluster("", "", 100_000)
                .apply(
                        Ingresses.CLASS,
                        Manifests.service("a"),
                        Manifests.service("other/c"),
                        app(""),
                        ingress("b", "b.test", "", "Prefix / a"),
                        ingress("other/c", "c.test", "", "Prefix / c"));
        for (int round = 0; round < 3; round++) {
            assertThat(openHosts(small.apply(large))).containsOnly("b.test", "c.test");
            assertThat(openHosts(small.apply(large.replace("xx", "")))).containsOnly("a.test", "b.test", "c.test");
            assertThat(openHosts(small.apply(afterHosts(200, large)))).containsOnly("c.test");
        }
        small.delete(large);
        assertThat(openHosts(small)).containsOnly("a.test", "b.test", "c.test");
    }

    @Test
    @Tag("kubernetes")
    void anIngressBeyondTheQuotaClosesItsSiblings() {
        cluster.apply(app(""));
        for (int n = 0; n < 17; n++) {
            cluster.apply(
                    ingress("i" + n, "b.test", "limit-whitelist=10.0.0.1", paths("/" + n + "/", Ingress.MAX_PATHS)));
        }
        assertThat(routes().stream()
                        .filter(route -> route.pool() != null)
                        .map(RouteConfig::host)
                        .distinct())
                .containsExactly("a.test");
    }

    @Test
    void anyAnnotationAndPathLeaveTheRouteGuardedOrRefused() {
        String[] pieces = {
            "true",
            "off",
            "0",
            "7",
            "999999999",
            "g",
            "/",
            "/a",
            "$1",
            "%{",
            "(",
            "|",
            "\\",
            "[",
            "é",
            ",",
            "..",
            "10.0.0.1",
            "http://",
            "*",
            "\r\n"
        };
        int accepted = 0;
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            String value = random.ints(random.nextInt(4), 0, pieces.length)
                    .mapToObj(n -> pieces[n])
                    .collect(Collectors.joining());
            String name = Annotations.SUPPORTED.get(seed % Annotations.SUPPORTED.size());
            cluster.apply(ingress(
                    "app",
                    "a.test",
                    "enable-cors=true; affinity=cookie; use-regex=" + (seed % 2 == 0)
                            + "; denylist-source-range=10.0.0.1; " + name + "=" + value + "; canary=false",
                    "Prefix /" + pieces[random.nextInt(pieces.length)] + " a"));
            assertThat(cluster.warnings()).as("seed %d", seed).noneMatch(text -> text.contains("internal error"));
            List<RouteConfig> routes = routes().stream()
                    .filter(route -> "a.test".equals(route.host()))
                    .toList();
            assertThat(routes.get(routes.size() - 2).pageChecks())
                    .as("seed %d: %s=%s", seed, name, value)
                    .isNotEmpty();
            accepted += routes.get(0).pool() == null ? 0 : 1;
        }
        assertThat(accepted).isBetween(20, 180);
    }

    @ParameterizedTest
    @CsvSource({"sso, use-regex=true, ImplementationSpecific /oauth2/.* b", "other/sso, '', Prefix /oauth2 c"})
    void aCatchAllNeverStandsInForTheAuthenticationService(String name, String annotations, String path) {
        cluster.apply(app("auth-url=https://b.test/oauth2/auth"), ingress("site", "b.test", "", "Prefix / a"));
        assertThat(openHosts(cluster)).contains("a.test");
        cluster.apply(ingress(name, "b.test", annotations, path));
        assertThat(openHosts(cluster)).doesNotContain("a.test");
    }
}

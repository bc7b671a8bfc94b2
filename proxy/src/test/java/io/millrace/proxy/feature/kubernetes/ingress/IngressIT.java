package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.withSpec;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.apache.commons.codec.digest.Crypt;
import org.apache.commons.codec.digest.Md5Crypt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests through a node that serves Ingresses. */
class IngressIT extends IngressFixture {

    @Test
    @ExpectedLog("kubernetes: ")
    void theMostSpecificHostAndPathWin() throws Exception {
        start(
                ingress("other/any", "", "", "Prefix /any c"),
                ingress(
                        "one",
                        "a.test",
                        "",
                        "Prefix /p/ a",
                        "Exact /p b",
                        "ImplementationSpecific /i b",
                        "Prefix /gone gone",
                        "Prefix /é a"),
                withSpec("defaultBackend: " + Ingresses.backend("b"), ingress("two", "b.test", "", "Prefix /p a")),
                ingress("other/wild", "*.test", "", "Prefix / c"));
        expect("""
                a.test/p -> b /p
                a.test/p/x -> a /p/x
                a.test/px -> 404
                a.test/ix -> b /ix
                a.test/%C3%A9 -> a /%C3%A9
                a.test/gone -> 503
                a.test/any -> 404
                b.test/any -> b /any
                x.test/ -> other/c /
                y.x.test/ -> 404
                y.x.test/any -> other/c /any
                """);
    }

    @ParameterizedTest
    @CsvSource({"a.test, *.test", "a.test, ''", "*.a.test, ''"})
    @ExpectedLog("kubernetes: ")
    void aHostThatIsReservedForOthersDoesNotReachAnOpenRuleOfTheNamespace(String guarded, String open)
            throws Exception {
        String ignored = ingress("guarded", guarded, "whitelist-source-range=10.0.0.0/8", "Prefix /staff a");
        api.apply(ignored, ingress("open", open, "", "Prefix / a"));
        node = TestNode.start(file("", "hosts: [ { host: '" + guarded + "', namespaces: other } ]"));
        String host = guarded.replace('*', 'x');

        assertThat(get(host + "/staff")).isEqualTo("404");
        assertThat(get(host.toUpperCase(Locale.ROOT) + ".:80/staff")).isEqualTo("404");
        assertThat(get(host + "../staff")).isEqualTo("404");
        assertThat(get("b.test/staff")).isEqualTo("a /staff");

        api.delete(ignored);
        Await.until("the open rule", () -> get(host + "/staff").equals("a /staff"));
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aHostUnderAForeignWildcardReachesOnlyItsOwner() throws Exception {
        start(
                ingress("other/wild", "*.test", "", "Prefix /c c"),
                ingress("guarded", "a.test", "whitelist-source-range=10.0.0.0/8", "Prefix / a"),
                ingress("open", "*.test", "", "Prefix / a"));

        expect("""
        a.test/staff -> 404
        a.test/c -> other/c /c
        b.test/staff -> a /staff
        """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void anIgnoredSolverLeavesItsHostToTheWildcard() throws Exception {
        String solver = "Exact /.well-known/acme-challenge/t cm-acme-http-solver-x";
        start(
                ingress("other/wild", "*.test", "", "Prefix /c c"),
                ingress("open", "*.test", "", "Prefix / a"),
                ingress("solver", "a.test", "", solver),
                ingress("guarded", "b.test", "whitelist-source-range=10.0.0.0/8", solver, "Prefix / a"));

        expect("a.test/ -> a /\nb.test/ -> 404");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    @Tag("kubernetes")
    void anIgnoredHostBeyondTheFirstThousandClosesNoOtherHost() throws Exception {
        for (String name : List.of("x", "y")) {
            List<String> rules = IntStream.range(100, 700)
                    .mapToObj(number -> "{ host: " + name + number + ".test }")
                    .toList();
            api.apply(Manifests.object("Ingress", name, "spec: { ingressClassName: millrace, rules: " + rules + " }"));
        }
        api.apply(ingress("open", "", "", "Prefix / a"));
        node = TestNode.start(file("", "hosts: [ { host: '*.test', namespaces: other } ]"));

        expect("x100.test/ -> 404\ny699.test/ -> 404\na.example/ -> a /");
    }

    @Test
    void redirectsLeaveTheSolverAlone() throws Exception {
        service("cm-acme-http-solver-x", BackendScript.http(request -> Answers.ok("token")));
        start(
                withSpec(
                        "tls: [ { hosts: [ a.test ] } ]",
                        ingress(
                                "tls",
                                "a.test",
                                "rewrite-target=/x; whitelist-source-range=10.0.0.0/8",
                                "Prefix / a",
                                "ImplementationSpecific /.well-known/acme-challenge/t cm-acme-http-solver-x")),
                ingress("sibling", "a.test", "", "Prefix /s b"),
                ingress("plain", "a.test", "ssl-redirect=false", "Prefix /p b"),
                ingress("root", "b.test", "app-root=/app", "Prefix /app a"),
                ingress("moved", "c.test", "permanent-redirect=https://d.test/a%20b$request_uri", "Prefix / none"),
                ingress("text", "d.test", "temporal-redirect=/%{client}", "Prefix / none"));
        expect("""
                a.test/x?q -> 308 https://a.test/x?q
                a.test/s -> 308 https://a.test/s
                a.test/p -> b /p
                a.test/.well-known/acme-challenge/t -> token
                b.test/ -> 302 /app
                c.test/x?q -> 301 https://d.test/a%20b/x?q
                d.test/ -> 302 /%{client}
                """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void expressionsApplyToTheirNamespaceOnly() throws Exception {
        start(
                ingress("api", "a.test", "rewrite-target=/$2$3", "ImplementationSpecific /api(/|$)(.*) a"),
                ingress("web", "a.test", "", "Prefix /web b"),
                ingress("guard", "a.test", "denylist-source-range=127.0.0.1", "ImplementationSpecific /.*/admin b"),
                ingress("plain", "b.test", "", "Prefix /web b"),
                ingress("other/canary", "b.test", "canary=true; canary-weight=100", "Prefix /web c"),
                ingress(
                        "other/greedy",
                        "b.test",
                        "use-regex=true; app-root=/x",
                        "Prefix /web/ c",
                        "ImplementationSpecific /padding/padding|/ c"));
        expect("""
                a.test/API/x?q -> a /x?q
                a.test/api -> a /
                a.test/WEBx -> b /WEBx
                a.test/web/admin -> 403
                b.test/web/x -> b /web/x
                b.test/WEBx -> other/c /WEBx
                b.test/ -> other/c /
                """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void aRefusedPathNeverReachesASibling() throws Exception {
        start(
                ingress("open", "a.test", "", "Prefix / a"),
                ingress("snippet", "a.test", "configuration-snippet=deny all", "Prefix /s a"),
                ingress("canary", "a.test", "canary=true; canary-weight=100", "Prefix /s b"),
                ingress("regex", "a.test", "use-regex=true", "ImplementationSpecific /r/(?!public) a"));
        expect("""
                a.test/ -> a /
                a.test/s -> 503
                a.test//s -> 400
                a.test/R/x -> 503
                """);
        Await.until("an Event", () -> api.events().toString().contains("configuration-snippet is not supported"));
    }

    @Test
    void aCanaryHasTheGuardsAndTheLimitsOfItsMainIngress() throws Exception {
        String canary = "canary=true; canary-by-header=X-C; canary-by-cookie=c; canary-weight=100";
        String limit = "limit-rps=100; limit-rpm=1; limit-burst-multiplier=3";
        start(
                ingress("canary", "a.test", canary, "Prefix / b", "Prefix /in b"),
                ingress("main", "a.test", limit, "Prefix / a"),
                ingress(
                        "in",
                        "a.test",
                        "allowlist-source-range=127.0.0.1,10.0.0.0/8; denylist-source-range=127.1.1.1/8",
                        "Prefix /in a"),
                ingress("other/main", "b.test", limit, "Prefix / c"),
                ingress("exempt", "c.test", limit + "; limit-whitelist=127.0.0.0/8", "Prefix / a"),
                ingress(
                        "pattern",
                        "c.test",
                        "canary=true; canary-by-header=X-C; canary-by-header-pattern=^[24]",
                        "Prefix / b"));
        assertThat(get("a.test/in", "X-C: always")).isEqualTo("403");
        assertThat(get("a.test/", "X-C: never", "Cookie: c=always")).isEqualTo("a /");
        assertThat(get("a.test/", "X-C: always", "Cookie: c=never")).isEqualTo("b /");
        assertThat(get("a.test/", "Cookie: x=1; c=never")).isEqualTo("a /");
        expect("a.test/ -> b /\na.test/ -> 429\nb.test/ -> other/c /");
        assertThat(IntStream.range(0, 6).mapToObj(n -> get("c.test/", "X-C: " + n)))
                .containsExactly("a /", "a /", "b /", "a /", "b /", "a /");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void basicAuthenticationFollowsItsSecret() throws Exception {
        String secret = Ingresses.secret("users", "auth", "ann:" + Md5Crypt.apr1Crypt("pw") + "\n");
        String login = "Authorization: Basic " + Manifests.base64("ann:pw");
        start(
                secret,
                Ingresses.secret("map", "ann", Crypt.crypt("pw", "$5$rounds=1000$salt")),
                ingress("one", "a.test", "auth-type=basic; auth-secret=users", "Prefix / a"),
                ingress("two", "a.test", "auth-type=basic; auth-secret=map; auth-secret-type=auth-map", "Prefix /m b"));
        assertThat(List.of(
                        get("a.test/"),
                        get("a.test/m"),
                        get("a.test/", login),
                        get("a.test/m", login),
                        get("a.test//m", login)))
                .containsExactly("401", "401", "a /", "b /m", "400");
        api.delete(secret);
        Await.until("the refusal", () -> get("a.test/", login).equals("503"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://$host", "https://a.test", "http://sso.shop.svc.cluster.local", "https://sso.test"})
    @ExpectedLog("kubernetes: ")
    void externalAuthenticationAsksItsService(String origin) throws Exception {
        String address = service(
                "sso",
                BackendScript.http(request -> request.fields().has("Cookie")
                        ? Answers.ok("", "X-User: ann\r\n")
                        : "HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n"));
        api.apply(
                ingress("sso", "a.test", "", "Prefix /oauth2 sso"),
                ingress(
                        "app",
                        "a.test",
                        "auth-url=" + origin
                                + "/oauth2/auth; auth-response-headers=X-User; auth-signin=https://$host/oauth2/start?rd=$escaped_request_uri",
                        "Prefix / a"),
                ingress("other/sso", "a.test", "", "Exact /oauth2/auth c"));
        node = TestNode.start(file("", "auth-urls: [ { url: 'https://sso.test/oauth2/auth', pool: sso } ]")
                + "pools: [ { name: sso, endpoints: '" + address + "' } ]");
        assertThat(get("a.test/x")).isEqualTo("302 /oauth2/start?rd=%2Fx");
        assertThat(get("a.test/", "Cookie: s=1", "X-User: root")).isEqualTo("a /ann");
    }

    @Test
    void corsAffinityAndTheListenersBodyLimit() throws Exception {
        start(
                ingress("one", "a.test", "enable-cors=true; affinity=cookie", "Prefix / a"),
                ingress("two", "b.test", "proxy-body-size=0", "Prefix / a"),
                ingress("three", "c.test", "proxy-body-size=1g", "Prefix / a"));
        assertThat(send("OPTIONS", "a.test/", "Origin: https://x.test", "Access-Control-Request-Method: PUT")
                        .fields()
                        .all("Access-Control-Allow-Origin"))
                .containsExactly("*");
        assertThat(send("GET", "a.test/").fields().all("Set-Cookie").get(0)).startsWith("INGRESSCOOKIE=");
        assertThat(send("POST", "a.test/", "Content-Length: 1048577").status()).isEqualTo(413);
        node.reload(file("max-body: 10", ""));
        assertThat(List.of("a.test/", "b.test/", "c.test/"))
                .map(url -> send("POST", url, "Content-Length: 11").status())
                .containsOnly(413);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void noPathTakesTheRequestsOfAnEarlierNamespace() throws Exception {
        String guard = "denylist-source-range=127.0.0.1";
        start(
                ingress("first", "a.test", "", "Prefix /a a"),
                ingress("guarded", "a.test", guard, "Prefix /g a"),
                ingress("other/paths", "a.test", "", "Prefix /ab c", "Prefix /a/in c", "Exact /a c", "Prefix /%67/x c"),
                ingress("late", "a.test", "", "Prefix /x b", "Prefix /ab/x b"),
                ingress("late-guard", "a.test", guard, "Prefix /a/in a"),
                ingress("whole", "b.test", "", "Prefix / a"),
                ingress("other/regex", "b.test", "use-regex=true", "ImplementationSpecific /login.* c"));
        expect("""
                a.test/a -> a /a
                a.test/a/in -> 403
                a.test/g/x -> 403
                a.test/ab/x -> b /ab/x
                a.test/ab/y -> other/c /ab/y
                a.test/x -> b /x
                b.test/login -> a /login
                """);
        Await.until("an Event", () -> api.events().toString().contains("kubernetes.ingress.hosts"));
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void theOperatorSharesAndReservesHosts() throws Exception {
        start(
                ingress("other/a", "a.test", "", "Prefix / c"),
                ingress("other/b", "x.b.test", "", "Prefix / c"),
                ingress("a", "a.test", "", "Prefix /api a"),
                ingress("b", "x.b.test", "", "Prefix /api b"));
        node.reload(file(
                "", "hosts: [ { host: '*.test', namespaces: shop }, { host: a.test, namespaces: [ shop, other ] } ]"));
        expect("""
                a.test/ -> other/c /
                a.test/api -> a /api
                x.b.test/ -> 404
                x.b.test/api -> b /api
                """);
        node.reload(file("", "hosts: [ { host: '*', namespaces: '*' } ]"));
        expect("x.b.test/ -> other/c /\nx.b.test/api -> b /api");
    }

    @Test
    void thePasswordReachesNoBackendAndItsResponseNoOtherUser() throws Exception {
        service(
                "page",
                BackendScript.http(request -> Answers.ok(
                        request.fields().all("X-User") + " " + request.fields().all("Authorization"),
                        "Cache-Control: max-age=60\r\n")));
        String hash = Md5Crypt.apr1Crypt("pw");
        api.apply(
                Ingresses.secret("users", "auth", "ann:" + hash + "\nbob:" + hash),
                ingress("one", "a.test", "auth-type=basic; auth-secret=users", "Prefix / page"));
        node = TestNode.start(file("cache: on, request-headers: { set: { X-User: '%{user}' } }", ""));
        assertThat(List.of("ann", "bob"))
                .map(user -> get("a.test/", "Authorization: Basic " + Manifests.base64(user + ":pw")))
                .containsExactly("[ann] []", "[bob] []");
    }

    @Test
    void anAsteriskAllowsAListedOriginAnyHeader() throws Exception {
        start(ingress(
                "one",
                "a.test",
                "enable-cors=true; cors-allow-origin=https://x.test; cors-allow-headers=*; cors-expose-headers=*, X-A",
                "Prefix / a"));
        WireResponse preflight = send(
                "OPTIONS",
                "a.test/",
                "Origin: https://x.test",
                "Access-Control-Request-Method: PUT",
                "Access-Control-Request-Headers: content-type");
        assertThat(preflight.fields().all("Access-Control-Allow-Headers")).containsExactly("content-type");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    @Tag("kubernetes")
    void anOldIngressThatIsEditedDuringARestartGainsNoHost() throws Exception {
        start(
                ingress("other/old", "old.example", "", "Prefix / c"),
                ingress("other/older", "old.example", "", "Prefix /x c"),
                ingress("exact", "a.example", "", "Prefix / a"),
                ingress("wild", "*.test", "", "Prefix / a"));
        String record = Manifests.object("ConfigMap", "default/millrace-millrace-hosts", "");
        Await.until("the record", () -> api.get(record).toString().contains("shop/*.test"));
        node.close();
        start(ingress("other/old", "a.example", "", "Prefix / c"), ingress("other/older", "b.test", "", "Prefix / c"));
        expect("a.example/ -> a /\nb.test/ -> a /");
    }

    @Test
    @ExpectedLog("kubernetes: ")
    @Tag("kubernetes")
    void aStartWaitsForTheRightToReadTheRecord() throws Exception {
        api.fail(".*/configmaps", 403);
        start(ingress("app", "a.test", "", "Prefix / a"));
        expect("a.test/ -> 503");
        api.fail("", 0);
        Await.until("the route", () -> get("a.test/").equals("a /"));
    }
}

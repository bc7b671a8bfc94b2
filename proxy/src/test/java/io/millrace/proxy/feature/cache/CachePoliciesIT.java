package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.config;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cache beside guards, session affinity, the access log and reloads. */
final class CachePoliciesIT {

    @Test
    void forwardAuthenticationGuardsHitsAndItsUsersShareOnlyPublicResponses() throws Exception {
        try (CachedSite site =
                CachedSite.start("pool: app, cache: on, auth: { forward: { pool: app, path: /auth } }")) {
            site.respond(request -> {
                String user = String.join("", request.fields().all("X-Ticket"));
                if (request.target().equals("/auth")) {
                    return "HTTP/1.1 " + (user.isEmpty() ? 401 : 200) + " X\r\nContent-Length: 0\r\n\r\n";
                }
                return Answers.ok(user, FRESH + (request.target().equals("/logo") ? "Cache-Control: public\r\n" : ""));
            });
            assertThat(site.get("/page", "X-Ticket: ann").text()).isEqualTo("ann");
            assertThat(site.get("/page", "X-Ticket: bob").text()).isEqualTo("bob");
            site.get("/logo", "X-Ticket: ann");
            assertThat(status(site.get("/logo", "X-Ticket: bob"))).isEqualTo("hit");
            assertThat(site.get("/logo").status()).isEqualTo(401);
        }
    }

    @Test
    void aRequestThatOutlivesItsClientStillTellsTheBackendItsAddress() throws Exception {
        String pool = "name: app, proxy-protocol: v1, limits: { per-endpoint: 1 },";
        try (CachedSite site =
                new CachedSite(1, config("", "pool: app, cache: on").replace("name: app,", pool))) {
            site.backend.script(BackendConnection::ending);
            try (RawClient first = site.begin("/first")) {
                BackendConnection busy = site.backend.connection(0);
                site.begin("/queued").reset();
                Await.until("the client has left", () -> site.node.meter("millrace.listener.connections.open") == 1);
                busy.send(Answers.ok("first", FRESH));
                assertThat(first.response().text()).isEqualTo("first");
            }
            BackendConnection late = site.backend.connection(1);
            Await.until("the queued request", () -> late.received().contains("/queued"));
            assertThat(late.received()).startsWith("PROXY TCP4 127.0.0.1 ");
        }
    }

    @Test
    void rateLimitsCountHits() throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: on, rate-limit: { rate: 1/h, burst: 2 }")) {
            site.respond("page", FRESH);
            site.get("/");
            assertThat(status(site.get("/"))).isEqualTo("hit");
            assertThat(site.get("/").status()).isEqualTo(429);
        }
    }

    @Test
    void aTrustedProxysHostAndSchemeArePartOfTheKeyButItsClientIsNot() throws Exception {
        try (CachedSite site =
                CachedSite.start("pool: app, cache: on, forwarded: { trusted-proxies: [ 127.0.0.1 ] }")) {
            site.respond("page", FRESH);
            site.get("/", "X-Forwarded-Host: evil.example");
            site.get("/", "X-Forwarded-Proto: https");
            site.get("/", "Forwarded: for=192.0.2.1;host=b");
            assertThat(status(site.get("/"))).contains("vary-miss");
            assertThat(status(site.get("/", "Forwarded: for=\"[2001:db8::1]:80\";host=b")))
                    .isEqualTo("hit");
            assertThat(site.requests).hasSize(4);
        }
    }

    @Test
    void sessionsThatDifferOnlyInTheirPrefixShareNoPersonalPage() throws Exception {
        String text = config("", "pool: app, cache: on")
                .replace("name: app,", "name: app, affinity: { cookie: { name: SID, mode: prefix } },");
        try (CachedSite site = new CachedSite(1, text)) {
            site.respond("personal", FRESH + "Vary: Cookie\r\n");
            site.get("/", "Cookie: SID=one~1");
            assertThat(status(site.get("/", "Cookie: SID=two~1"))).isNotEqualTo("hit");
            assertThat(status(site.get("/", "Cookie: SID=1"))).isNotEqualTo("hit");
            assertThat(status(site.get("/", "Cookie: SID=one~1"))).isEqualTo("hit");
            assertThat(site.backend.connection(0).received())
                    .contains(" SID=1\r\n")
                    .doesNotContain("SID=1 ");
            site.respond("common", CachedSite.PUBLIC);
            site.get("/logo", "Cookie: SID=one~1");
            assertThat(status(site.get("/logo", "Cookie: SID=two~2"))).isEqualTo("hit");
        }
    }

    @Test
    void noCacheMarksOnlyTheResponseThatGivesTheAffinityCookie() throws Exception {
        String text = config("", "pool: app, cache: on")
                .replace("name: app,", "name: app, affinity: { cookie: { name: LB, no-cache: true } },");
        try (CachedSite site = new CachedSite(1, text)) {
            site.respond("page", FRESH);
            assertThat(site.get("/").fields().all("Cache-Control")).containsExactly("max-age=600", "private");
            var second = site.get("/");
            assertThat(status(second)).isEqualTo("hit");
            assertThat(second.fields().all("Cache-Control")).containsExactly("max-age=600");
            assertThat(second.fields().has("Set-Cookie")).isFalse();
            site.respond("personal", "Cache-Control: private, max-age=600\r\n");
            site.get("/me");
            assertThat(status(site.get("/me"))).isNotEqualTo("hit");
        }
    }

    @Test
    void theAffinityCookieIsNeitherStoredNorAReasonNotToStore() throws Exception {
        String text = config("", "pool: app, cache: { default-ttl: 1m }")
                .replace("name: app,", "name: app, affinity: { cookie: { name: LB } },");
        try (CachedSite site = new CachedSite(1, text)) {
            site.respond("page", "");
            String cookie =
                    "Cookie: " + site.get("/").fields().one("Set-Cookie").split(";", -1)[0];
            assertThat(site.get("/").fields().has("Set-Cookie")).isFalse();
            assertThat(status(site.get("/", cookie))).isEqualTo("hit");
            assertThat(site.get("/other", cookie).fields().has("Set-Cookie"))
                    .as("the binding is kept")
                    .isFalse();
            assertThat(site.requests)
                    .hasSize(2)
                    .noneMatch(request -> request.fields().has("Cookie"));
        }
    }

    @Test
    void theAccessLogNamesTheEndpointAndTheRequestIdOfAMiss(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("access.log");
        String keys = "pool: app, cache: on, forwarded: { request-id: on }, access-log: { to: \"" + log
                + "\", format: \"%{status} %{bytes_out} %{policies} %{endpoint} %{request_id}\" }";
        String miss;
        try (CachedSite site = new CachedSite(1, config("", keys))) {
            site.respond("page", FRESH);
            site.get("/");
            site.get("/");
            miss = "200 4 cache:miss " + site.backend.address() + " "
                    + site.requests.get(0).fields().one("X-Request-Id");
        }
        assertThat(Files.readAllLines(log))
                .satisfiesExactly(
                        first -> assertThat(first).isEqualTo(miss),
                        second -> assertThat(second).startsWith("200 4 cache:hit - "));
    }

    @Test
    void entriesSurviveAReloadUnlessTheirRouteAsksTheBackendDifferently() throws Exception {
        String routes = "routes: [ { match: { path: /a/ }, pool: app, cache: %s },"
                + " { pool: app, cache: on, request-headers: { set: { X-Tenant: %s } } } ]";
        try (CachedSite site = CachedSite.start(routes.formatted("on", "one"))) {
            site.respond("old", FRESH);
            site.get("/a/");
            site.get("/b/");
            site.respond("new", FRESH);
            site.reload(config("cache: { size: 8MiB }", routes.formatted("{ stale-if-error: 24h }", "two")));
            assertThat(site.get("/a/").text()).isEqualTo("old");
            assertThat(site.get("/b/").text()).isEqualTo("new");

            site.reload(config("", routes.formatted("off", "two")));
            site.reload(config("", routes.formatted("on", "two")));
            assertThat(site.get("/a/").text()).isEqualTo("new");
            assertThat(status(site.get("/b/"))).isEqualTo("hit");
        }
    }
}

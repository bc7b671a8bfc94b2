package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.plugin.FilterResult;
import io.millrace.proxy.testing.Http2Client;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a filter has checked or set is what the backend gets. */
final class FilterGuardsIT extends PluginFixture {
    @Test
    void aTestOfThePathHoldsForEveryBackend() throws IOException {
        start(request -> request.path().startsWith("/admin/") ? FilterResult.respond(403) : FilterResult.proceed());

        for (String path : List.of(
                "/admin/../a",
                "/admin/%2e%2e",
                "/a/..;/admin/",
                "/admin;a/",
                "/admin%5Ca",
                "//a/admin/",
                "/a%2fb",
                "/%2561dmin/")) {
            assertThat(get(path).status()).as(path).isEqualTo(400);
        }
        for (String path : List.of("/", "/.well-known/a..b", "/100%25.pdf", "/C%23", "/%C3%A4%20?a=//;%2F")) {
            assertThat(get(path).status()).as(path).isEqualTo(200);
        }
    }

    @Test
    void aNewTargetCannotSkipTheGuardOfAnotherRoute() throws IOException {
        start(request -> {
            request.setTarget(request.target().replaceFirst("^/en/|^\\*", "/"));
            return FilterResult.proceed();
        });
        millrace.reload(config("pool: app }, { match: { path: /admin }, respond: { status: 403 }")
                .replace("routes:", "filters: test, routes:"));

        assertThat(get("/admin").status()).isEqualTo(403);
        for (String path : List.of("/en/admin", "/en//admin", "/en/admin;a?b")) {
            assertThat(get(path).status()).as(path).isEqualTo(400);
        }
        for (String path : List.of("/en/open", "/en/a%2Fb;c", "http://shop.test:80")) {
            assertThat(get(path).status()).as(path).isEqualTo(200);
        }
    }

    @Test
    void noSpellingLeadsFromAnExemptRouteToTheListenersOthers() throws IOException {
        start(request -> FilterResult.respond(403));
        millrace.reload(
                config("match: { path: /free }, pool: app, filters: off").replace("routes:", "filters: test, routes:"));

        assertThat(get("/free/..;/open").status()).isEqualTo(400);
    }

    @Test
    void anExemptRouteForwardsNoHeaderThatTheFilterWouldSet() throws IOException {
        start(request -> FilterResult.respond(403));
        String filters = "filters: { name: test, edits-headers: [ X-Tenant, Authorization ] }, routes:";
        millrace.reload(config("pool: app, filters: off").replace("routes:", filters));
        get("/", "X-Tenant: forged", "Authorization: own");

        assertThat(forwarded.get(0).fields().all("X-Tenant")).isEmpty();
        assertThat(forwarded.get(0).fields().all("Authorization")).containsExactly("own");
    }

    @Test
    void aRewriteKeepsWhatTheFilterHasPutIntoTheTarget() throws IOException {
        start("match: { path: /api/ }, pool: app, rewrite: { prefix: /v2/ }, filters: test", context -> request -> {
            request.setTarget("/api/acme/orders?tenant=acme");
            return FilterResult.proceed();
        });
        get("/api/other/orders?tenant=other");

        assertThat(forwarded.get(0).target()).isEqualTo("/v2/acme/orders?tenant=acme");
    }

    @Test
    void aDisguisedHeaderReachesNeitherTheFilterNorTheBackend() throws IOException {
        start(
                "pool: app, filters: test, request-headers: { set: { X-Copy: \"%{header.X-Tenant}\" } }",
                context -> request -> request.headers().get("X-Tenant").isPresent()
                        ? FilterResult.respond(403)
                        : FilterResult.proceed());

        assertThat(get("/", "X.Tenant: a", "X_Tenant: b", "X-Tenant: c", "Connection: X-Tenant")
                        .status())
                .isEqualTo(200);
        for (String name : List.of("X.Tenant", "X_Tenant", "X-Tenant", "X-Copy")) {
            assertThat(forwarded.get(0).fields().all(name)).as(name).isEmpty();
        }
    }

    @Test
    void aConnectionThatAFilterHasLoggedInServesNoOtherClient() throws IOException {
        start(request -> {
            request.headers().set("Authorization", "Negotiate YWJj");
            return FilterResult.proceed();
        });
        assertThat(get("/").status()).isEqualTo(200);
        try (Http2Client client = Http2Client.connect(millrace.address("web"))) {
            assertThat(client.get(1, "/").answer(1).status()).isEqualTo("200");
        }
        get("/open");

        assertThat(backend.connections()).hasSize(3);
    }
}

package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The key {@code cache.bypass}. */
final class CacheBypassIT {

    private static final String LOGGED_IN = "cache: { bypass: { headers: { Cookie: { contains: sid= } } } }";

    @Test
    void aRequestThatBypassesIsNeitherStoredNorServedFromTheCache() throws Exception {
        try (CachedSite site =
                CachedSite.start(LOGGED_IN + ", routes: [ { pool: app, cache: { default-ttl: 1m } } ]")) {
            site.respond("ann", CachedSite.PUBLIC);
            assertThat(status(site.get("/", "Cookie: sid=ann"))).isEqualTo("fwd=bypass");
            site.respond("guest", FRESH);
            assertThat(site.get("/").text()).isEqualTo("guest");
            site.respond("bob", FRESH);
            assertThat(site.get("/", "Cookie: a=1", "Cookie: sid=bob").text()).isEqualTo("bob");
            assertThat(site.get("/", "Cookie: a=1").text()).isEqualTo("guest");
            assertThat(site.outcomes("bypass")).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            { path: /shop/me }                        | /shop/me/1       | true
            { path: /shop/me }                        | /shop//%6De      | true
            { path: /shop/me }                        | /shop/me/../x    | true
            { path: /shop/me }                        | /shop/men        | false
            [ { host: b }, { query: { draft: "1" } } ] | /shop/x?draft=1 | true
            { host: b, query: { draft: "1" } }        | /shop/x?draft=1  | false
            { path: /shop/me }                        | /shop/me;a=1     | true
            { path: =/shop/me }                       | /shop/ME/        | true
            { host: b }                               | /shop/me;a=1     | false
            { source: 127.0.0.0/8 }                   | /shop/x          | true
            """)
    void conditionsSeeTheRequestBeforeItsRewrite(String bypass, String target, boolean bypassed) throws Exception {
        try (CachedSite site = CachedSite.start(
                "routes: [ { match: { path: /shop }, pool: app, rewrite: { prefix: / }, cache: { bypass: " + bypass
                        + " } } ]")) {
            site.respond("page", FRESH);
            assertThat(status(site.get(target))).startsWith(bypassed ? "fwd=bypass" : "fwd=uri-miss");
        }
    }

    @Test
    void aNewConditionDropsWhatWasStoredWithoutIt() throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: on")) {
            site.respond("ann", CachedSite.PUBLIC);
            site.get("/", "Cookie: sid=ann");
            site.reload(CachedSite.config("", "pool: app, " + LOGGED_IN));
            site.respond("guest", FRESH);
            assertThat(site.get("/").text()).isEqualTo("guest");
            site.reload(CachedSite.config("", "pool: app, compression: on, " + LOGGED_IN));
            assertThat(status(site.get("/"))).isEqualTo("hit");
        }
    }
}

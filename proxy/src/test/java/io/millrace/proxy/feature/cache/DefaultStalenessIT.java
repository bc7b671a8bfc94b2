package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.EXPIRED;
import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.cache.CachedSite.Held;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Without {@code stale-if-error}, an expired response is served only while no endpoint can be reached. */
final class DefaultStalenessIT {
    private static final String CACHE = "pool: app, cache: on";
    private static final String CLOSE = "Connection: close\r\n";

    /** A request that gets no stale response then fails at once. */
    private static CachedSite startWithoutConnectRetry(String cache) throws Exception {
        return new CachedSite(
                1,
                CachedSite.config("", "pool: app, cache: " + cache)
                        .replace("name: app,", "name: app, connect-retry: off,"));
    }

    @Test
    @Tag("cache")
    void aSlowBackendIsAwaited() throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.hold();
            try (RawClient plain = site.begin("/");
                    RawClient reload = site.begin("/", "Cache-Control: no-cache")) {
                Held first = site.nextHeld();
                Held second = site.nextHeld();
                assertThat(plain.silentFor(4_000)).isTrue();
                first.connection().send(Answers.ok("new", FRESH));
                second.connection().send(Answers.ok("new", FRESH));
                assertThat(plain.response().text()).isEqualTo("new");
                assertThat(reload.response().text()).isEqualTo("new");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"request", "response-head"})
    void aTimeoutReachesTheClient(String timeout) throws Exception {
        try (CachedSite site = CachedSite.start("routes: [ { " + CACHE + " } ]")) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.reload(CachedSite.config("", "routes: [ { " + CACHE + ", timeouts: { " + timeout + ": 100ms } } ]"));
            site.hold();
            assertThat(site.get("/").status()).isEqualTo(504);
        }
    }

    @ParameterizedTest
    @CsvSource({"HTTP/1.1 500 Error, 500", "HTTP/1.1 503 Unavailable, 503", "no HTTP, 502"})
    void theBackendsErrorsReachTheClientHoweverManyThereAre(String statusLine, int expected) throws Exception {
        try (CachedSite site = CachedSite.start(CACHE)) {
            site.respond("old", EXPIRED);
            for (int page = 0; page < 8; page++) {
                site.get("/" + page);
            }
            site.respond(request -> statusLine + "\r\nContent-Length: 0\r\n\r\n");
            for (int i = 0; i < 16; i++) {
                assertThat(site.get("/" + i % 8).status()).isEqualTo(expected);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            on                     | max-age=600~Age: 700                     | no-transform | 200
            on                     | max-age=600~Age: 700                     | no-cache     | 503
            on                     | max-age=600                              | no-cache     | 503
            on                     | max-age=600~Age: 700                     | max-age=0    | 503
            on                     | max-age=600~Age: 4300                    | no-transform | 503
            on                     | max-age=600, must-revalidate~Age: 700    | no-transform | 503
            on                     | max-age=600, stale-if-error=60~Age: 700  | no-transform | 503
            on                     | max-age=600, stale-if-error=600~Age: 700 | no-cache     | 200
            { stale-if-error: 0s } | max-age=600~Age: 700                     | no-transform | 503
            { stale-if-error: 1h } | max-age=600~Age: 700                     | no-cache     | 200
            """)
    void anUnreachablePoolIsCoveredUnlessSomeoneObjects(String cache, String response, String request, int expected)
            throws Exception {
        try (CachedSite site = startWithoutConnectRetry(cache)) {
            site.respond("old", CLOSE + "Cache-Control: " + response.replace("~", "\r\n") + "\r\n");
            site.get("/");
            site.backend.refuse();
            for (int i = 0; i < 2; i++) {
                assertThat(site.get("/", "Cache-Control: " + request).status()).isEqualTo(expected);
            }
            assertThat(site.outcomes("stale_on_error")).isEqualTo(expected == 200 ? 2 : 0);
        }
    }

    @Test
    void aRestartIsAwaited() throws Exception {
        String config = CachedSite.config("", CACHE).replace("name: app,", "name: app, connect-retry: { window: 1m },");
        try (CachedSite site = new CachedSite(1, config)) {
            site.respond("old", EXPIRED + CLOSE);
            site.get("/");
            site.backend.refuse();
            try (RawClient client = site.begin("/")) {
                Await.until("the request waits", () -> site.node.meter("millrace.pool.connects.waiting") > 0);
                site.respond("new", FRESH);
                site.backend.comeBack();
                assertThat(client.response().text()).isEqualTo("new");
            }
        }
    }

    @Test
    void theFirstRequestAfterAnOutageGetsTheNewResponse() throws Exception {
        try (CachedSite site = startWithoutConnectRetry("on")) {
            site.respond("old", EXPIRED + CLOSE);
            site.get("/");
            site.backend.refuse();
            WireResponse stale = site.get("/");
            assertThat(stale.text()).isEqualTo("old");
            assertThat(status(stale)).isEqualTo("fwd=stale; detail=stale-if-error");
            site.respond("new", FRESH);
            site.backend.comeBack();
            assertThat(site.get("/").text()).isEqualTo("new");
        }
    }
}

package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.EXPIRED;
import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.cache.CachedSite.Held;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Stale responses while a backend is slow, fails or is gone, and fresh ones after its return. */
final class CacheOutageIT {

    private static final String COVERED = "pool: app, cache: { stale-if-error: 1h }";
    private static final String ERROR = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n";

    private static String text(CachedSite site, String target) {
        try {
            return site.get(target).text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void servesStaleWhileOneRequestRevalidates() throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: on")) {
            site.respond("old", EXPIRED + "Cache-Control: stale-while-revalidate=600\r\n");
            site.get("/");
            site.hold();
            for (int i = 0; i < 5; i++) {
                assertThat(status(site.get("/"))).isEqualTo("hit; detail=stale-while-revalidate");
            }
            site.nextHeld().connection().send(Answers.ok("new", FRESH));
            Await.until("the new response", () -> text(site, "/").equals("new"));
            assertThat(site.requests).hasSize(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"GET", "HEAD"})
    void aResponseIsRefreshedAtMostOnceASecond(String method) throws Exception {
        try (CachedSite site =
                        CachedSite.start("pool: app, cache: { stale-while-revalidate: 1h, stale-if-error: 0s }");
                RawClient client = site.node.connect()) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.respond(request -> ERROR);
            long begun = System.nanoTime();
            for (int i = 0; i < 100; i++) {
                client.send(method + " / HTTP/1.1\r\nHost: a\r\n\r\n");
                assertThat(client.response(method).status()).isEqualTo(200);
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun);
            assertThat(site.requests).hasSizeLessThanOrEqualTo((int) seconds + 3);
        }
    }

    @Test
    @Tag("cache")
    void oneBrokenPageDoesNotMakeTheOthersStale() throws Exception {
        try (CachedSite site = CachedSite.start(COVERED)) {
            site.respond("old", EXPIRED);
            site.get("/good");
            site.get("/broken");
            site.respond(request -> request.target().equals("/broken") ? ERROR : Answers.ok("new", FRESH));
            Await.until("six failures", () -> text(site, "/broken").equals("old") && site.requests.size() >= 8);
            assertThat(site.get("/good").text()).isEqualTo("new");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            on                      | public                              | 503
            on                      | stale-if-error=600                  | 200
            { stale-if-error: 1h }  | public                              | 200
            { stale-if-error: 1h }  | must-revalidate, stale-if-error=600 | 503
            { stale-if-error: 1h }  | s-maxage=600                        | 503
            { stale-if-error: 1h }  | stale-if-error=60                   | 503
            { stale-if-error: 1m }  | public                              | 503
            { stale-if-error: 0s }  | stale-if-error=600                  | 200
            """)
    void coversAnErrorAsLongAsItMay(String cache, String directives, int expected) throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: " + cache)) {
            site.respond("old", EXPIRED + "Cache-Control: " + directives + "\r\n");
            site.get("/");
            site.respond(request -> ERROR);
            assertThat(site.get("/").status()).isEqualTo(expected);
            assertThat(site.outcomes("stale_on_error")).isEqualTo(expected == 200 ? 1 : 0);
        }
    }

    @Test
    @Tag("cache")
    void aFailingPoolGetsOneRequestAtATimeAndNoClientWaitsForIt() throws Exception {
        try (CachedSite site = CachedSite.start(COVERED)) {
            site.respond("old", EXPIRED);
            for (int i = 0; i < 100; i++) {
                site.get("/" + i);
            }
            site.respond(request -> ERROR);
            for (int i = 0; i < 5; i++) {
                assertThat(status(site.get("/" + i))).isEqualTo("fwd=stale; fwd-status=503; detail=stale-if-error");
            }
            site.hold();
            site.requests.clear();
            long begun = System.nanoTime();
            for (int i = 5; i < 100; i++) {
                assertThat(status(site.get("/" + i))).isEqualTo("hit; detail=stale-if-error");
            }
            long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun);
            assertThat(site.requests).hasSizeLessThanOrEqualTo((int) seconds + 2);

            site.respond("new", FRESH);
            Await.until("the backend's return", () -> text(site, "/0").equals("new"));
        }
    }

    @Test
    @Tag("lab")
    void aBackendThatIsGoneFailsOnlyWhatIsNotStored() throws Exception {
        try (CachedSite site = CachedSite.start("pool: app, cache: on")) {
            site.respond("old", EXPIRED + "Connection: close\r\n");
            site.get("/");
            site.backend.refuse();
            assertThat(site.get("/").text()).isEqualTo("old");
            assertThat(site.get("/").text()).isEqualTo("old");
            assertThat(site.node.meter("millrace.pool.unavailable")).isZero();
            assertThat(site.get("/other").status()).isEqualTo(503);
            assertThat(site.node.meter("millrace.pool.unavailable")).isEqualTo(1);

            site.respond("new", FRESH);
            site.backend.comeBack();
            Await.until("the backend's return", () -> text(site, "/").equals("new"));
        }
    }

    @Test
    @Tag("cache")
    void aHangingBackendIsNotAwaitedAndItsLateResponseIsStored() throws Exception {
        try (CachedSite site = CachedSite.start(COVERED + ", timeouts: { request: 10m }")) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.hold();
            assertThat(status(site.get("/"))).isEqualTo("fwd=stale; detail=stale-if-error");
            assertThat(status(site.get("/"))).isEqualTo("hit; detail=stale-if-error");
            Held late = site.nextHeld();
            assertThat(site.requests).hasSize(2);
            late.connection().send(Answers.ok("new", FRESH));
            Await.until("the late response", () -> text(site, "/").equals("new"));
            // A poll before the body is stored may reach the backend, which holds it. So only the late one can hit.
            assertThat(status(site.get("/"))).isEqualTo("hit");
        }
    }

    @Test
    void aStaleResponseDoesNotWaitForARestart() throws Exception {
        String config =
                CachedSite.config("", COVERED).replace("name: app,", "name: app, connect-retry: { window: 1m },");
        try (CachedSite site = new CachedSite(1, config)) {
            site.respond("old", EXPIRED + "Connection: close\r\n");
            site.get("/");
            site.backend.refuse();
            assertThat(site.get("/").text()).isEqualTo("old");
            assertThat(site.node.meter("millrace.pool.connects.waiting")).isZero();
        }
    }

    @Test
    void aPageThatIsGoneIsNotServedInALaterOutage() throws Exception {
        try (CachedSite site = CachedSite.start(COVERED)) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.respond(request -> "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
            site.get("/");
            site.respond(request -> ERROR);
            assertThat(site.get("/").status()).isEqualTo(503);
        }
    }

    @ParameterizedTest
    @CsvSource({"Authorization: Bearer ", "Cookie: sid=", "X-Api-Key: "})
    void aUsersResponseWithoutALifetimeCoversNoError(String login) throws Exception {
        try (CachedSite site =
                CachedSite.start("pool: app, cache: { stale-while-revalidate: 1h, stale-if-error: 1h }")) {
            site.respond("alice's file", "Cache-Control: public, max-age=0\r\nETag: \"1\"\r\n");
            site.get("/", login + "alice");
            site.respond(request -> ERROR);
            assertThat(site.get("/", login + "bob").status()).isEqualTo(503);
            assertThat(site.get("/").status()).isEqualTo(503);
        }
    }

    @Test
    @Tag("cache")
    void aPageThatTakesItsUsualTimeIsAwaited() throws Exception {
        try (CachedSite site = CachedSite.start(COVERED)) {
            for (String version : List.of("1", "2")) {
                site.hold();
                try (RawClient client = site.begin("/")) {
                    Held slow = site.nextHeld();
                    assertThat(client.silentFor(3_300)).isTrue();
                    slow.connection()
                            .send(Answers.ok(version, "Cache-Control: max-age=0\r\nETag: \"" + version + "\"\r\n"));
                    assertThat(client.response().text()).isEqualTo(version);
                }
                site.respond(request -> "HTTP/1.1 304 Not Modified\r\n\r\n");
                assertThat(site.get("/").text()).isEqualTo(version);
            }
        }
    }

    @Test
    @Tag("soak")
    void aBackgroundRefreshEndsEvenOnARouteWithoutTimeouts() throws Exception {
        try (CachedSite site =
                CachedSite.start("routes: [ { pool: app, timeouts: off, cache: { stale-while-revalidate: 1h } } ]")) {
            site.respond("old", EXPIRED);
            site.get("/");
            site.hold();
            site.get("/");
            Held stuck = site.nextHeld();
            site.respond("new", FRESH);
            Await.until("the next refresh", () -> text(site, "/").equals("new"));
            Await.until(
                    Duration.ofSeconds(90),
                    () -> "the stuck refresh ends",
                    () -> stuck.connection().seenEndingOrNull() != null);
        }
    }
}

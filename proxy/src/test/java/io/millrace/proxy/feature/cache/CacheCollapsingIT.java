package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.chunk;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.cache.CachedSite.Held;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Concurrent misses, and bodies that arrive while clients read them. */
final class CacheCollapsingIT {

    private static final String CHUNKED = "HTTP/1.1 200 OK\r\n" + FRESH + "Transfer-Encoding: chunked\r\n\r\n";

    private final List<RawClient> clients = new ArrayList<>();
    private CachedSite site;

    @BeforeEach
    void start() throws Exception {
        site = new CachedSite(2, CachedSite.config("cache: { size: 1MiB }", "pool: app, cache: on"));
    }

    @AfterEach
    void stop() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        site.close();
    }

    /** Begins a request and others behind it, and returns the one that reaches the backend. */
    private Held begin(int followers) throws Exception {
        clients.add(site.begin("/"));
        Held first = site.nextHeld();
        for (int i = 0; i < followers; i++) {
            clients.add(site.begin("/"));
        }
        return first;
    }

    @Test
    void followersShareOneRequestEvenAfterItsClientHasLeft() throws Exception {
        Held first = begin(6);
        first.connection().send(CHUNKED + chunk("01234"));
        clients.get(0).reader().responseHead();
        clients.add(site.begin("/"));
        clients.remove(0).reset();
        first.connection().send(chunk("56789") + chunk(""));
        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("0123456789");
        }
        assertThat(site.get("/").text()).isEqualTo("0123456789");
        assertThat(site.requests).hasSize(1);
    }

    @Test
    void aFollowerGetsItsResponseEvenIfTheStorePrefersANewerOne() throws Exception {
        // One worker fixes the order: the first client is done with the body before the follower opens it.
        site.close();
        site = new CachedSite(1, CachedSite.config("", "pool: app, cache: on"));
        Held first = begin(0);
        first.connection().send(CHUNKED + chunk("first"));
        clients.get(0).reader().responseHead();
        site.respond("newer", CachedSite.EXPIRED);
        assertThat(site.get("/", "Cache-Control: no-cache").text()).isEqualTo("newer");
        clients.add(site.begin("/"));
        first.connection().send(chunk(""));
        assertThat(clients.get(1).response().text()).isEqualTo("first");
        assertThat(site.requests).hasSize(2);
    }

    @Test
    void aPrivateResponseReleasesTheFollowersAndNobodyQueuesAgain() throws Exception {
        Held first = begin(3);
        first.connection().send(Answers.ok("mine", "Cache-Control: private\r\n"));
        assertThat(clients.remove(0).response().text()).isEqualTo("mine");
        clients.add(site.begin("/"));
        List<Held> others = List.of(site.nextHeld(), site.nextHeld(), site.nextHeld(), site.nextHeld());
        for (Held each : others) {
            each.connection().send(Answers.ok("theirs", "Cache-Control: private\r\n"));
        }
        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("theirs");
        }
    }

    @Test
    void followersOfAnotherVariantShareOneMoreRequest() throws Exception {
        Held first = begin(0);
        for (int i = 0; i < 3; i++) {
            clients.add(site.begin("/", "Lang: de"));
        }
        site.respond("de", FRESH + "Vary: Lang\r\n");
        first.connection().send(Answers.ok("none", FRESH + "Vary: Lang\r\n"));
        assertThat(clients.remove(0).response().text()).isEqualTo("none");
        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("de");
        }
        assertThat(site.requests).hasSize(2);
    }

    /** With this many URLs, some fills complete between another worker's lookup and the start of its own fill. */
    @Test
    @Tag("cache")
    void workersThatRaceForAUrlFetchItOnce() throws Exception {
        int workers = 8;
        int urls = 10_000;
        site.close();
        site = new CachedSite(workers, CachedSite.config("cache: { size: 64MiB }", "pool: app, cache: on"));
        site.respond("page", FRESH);
        try (Background threads = new Background()) {
            assertThat(threads.times(workers, () -> countPages(urls))).containsOnly(urls);
        }
        assertThat(site.outcomes("miss")).isEqualTo(urls);
        assertThat(site.requests).hasSize(urls);
    }

    /** Requests each URL in turn, and counts the responses with the expected body. */
    private int countPages(int urls) throws IOException {
        int pages = 0;
        try (RawClient client = site.node.connect()) {
            for (int i = 0; i < urls; i++) {
                pages += client.exchange(CachedSite.request("/" + i)).text().equals("page") ? 1 : 0;
            }
        }
        return pages;
    }

    @ParameterizedTest
    @CsvSource({"Content-Length: 10, half!", "Transfer-Encoding: chunked, 5~half!~"})
    void aTruncatedBodyIsNotStoredAndItsFollowersAskAgain(String framing, String start) throws Exception {
        Held first = begin(2);
        first.connection().send("HTTP/1.1 200 OK\r\n" + FRESH + framing + "\r\n\r\n" + start.replace("~", "\r\n"));
        clients.get(0).reader().responseHead();
        site.respond("whole", FRESH);
        first.connection().halfClose();
        ByteArrayOutputStream rest = new ByteArrayOutputStream();
        clients.get(0).drainTo(rest);
        assertThat(rest.toByteArray()).asString().doesNotContain("0\r\n\r\n").hasSizeLessThan(11);
        assertThat(clients.get(1).response().text()).isEqualTo("whole");
        assertThat(clients.get(2).response().text()).isEqualTo("whole");
    }

    @ParameterizedTest
    @Tag("cache")
    @CsvSource({"false", "true"})
    void followersLeaveAStuckRequestWhoseLateResponseReplacesNothing(boolean begun) throws Exception {
        Held first = begin(2);
        String late = Answers.ok("old", FRESH);
        int sent = begun ? late.length() - 1 : 0;
        first.connection().send(late.substring(0, sent));
        site.respond("new", FRESH);
        assertThat(clients.get(1).response().text()).isEqualTo("new");
        assertThat(clients.get(2).response().text()).isEqualTo("new");
        first.connection().send(late.substring(sent));
        assertThat(clients.get(0).response().text()).isEqualTo("old");
        assertThat(clients.get(0).exchange(CachedSite.request("/")).text()).isEqualTo("new");
    }

    @Test
    @Tag("cache")
    void anothersTimeoutLeavesAFollowerItsOwnTime() throws Exception {
        site.reload(CachedSite.config("", "pool: app, cache: on, timeouts: { request: 2s }"));
        begin(1);
        assertThat(clients.get(0).response().status()).isEqualTo(504);
        Held own = site.nextHeld();
        assertThat(clients.get(1).silentFor(300)).isTrue();
        own.connection().send(Answers.ok("own", FRESH));
        assertThat(clients.get(1).response().text()).isEqualTo("own");
    }

    @Test
    void usersWithDifferentCredentialsDoNotWaitForEachOther() throws Exception {
        clients.add(site.begin("/", "Authorization: alice"));
        Held poll = site.nextHeld();
        site.respond("bob's", "Cache-Control: no-store\r\n");
        clients.add(site.begin("/", "Authorization: bob"));
        // A follower would get this response.
        poll.connection().send(Answers.ok("alice's", "Cache-Control: public, max-age=60\r\n"));
        assertThat(clients.get(1).response().text()).isEqualTo("bob's");
    }

    @Test
    void aBodyThatEndsWithTheConnectionIsNotStored() throws Exception {
        Held first = begin(0);
        first.connection().send("HTTP/1.1 200 OK\r\n" + FRESH + "\r\nmaybe half");
        first.connection().halfClose();
        assertThat(clients.get(0).response().text()).isEqualTo("maybe half");
        site.respond("whole", FRESH);
        assertThat(site.get("/").text()).isEqualTo("whole");
    }

    @Test
    void aResponseThatWasOnItsWayDuringAChangeIsNotStored() throws Exception {
        Held first = begin(0);
        site.respond("new", FRESH);
        site.node.exchange("DELETE / HTTP/1.1\r\nHost: a\r\n\r\n");
        first.connection().send(Answers.ok("old", FRESH));
        assertThat(clients.get(0).response().text()).isEqualTo("old");
        assertThat(site.get("/").text()).isEqualTo("new");
    }

    @Test
    void changesToOtherUrlsLeaveAFillAlone() throws Exception {
        Held first = begin(0);
        site.respond("changed", "");
        // A URL whose hash code ends like that of the fill's.
        site.node.exchange("DELETE /%s HTTP/1.1\r\nHost: a\r\n\r\n"
                .formatted(IntStream.range(0, 1 << 20)
                        .filter(i -> ((("a/" + i).hashCode() ^ "a/".hashCode()) & 1023) == 0)
                        .findFirst()
                        .orElseThrow()));
        first.connection().send(Answers.ok("old", FRESH + "Age: 5\r\n"));
        assertThat(clients.get(0).response().fields().one("Age")).isEqualTo("5");
        assertThat(site.get("/").text()).isEqualTo("old");
    }

    @Test
    void aClientThatStopsReadingAnOversizedBodyHoldsNoOtherBack() throws Exception {
        Held first = begin(1);
        String body = CachedSite.noise(1, 12 << 20);
        String response = CHUNKED + chunk(body) + chunk("");
        site.respond(request -> response);
        try (Background threads = new Background()) {
            Future<Void> sent = threads.start(() -> {
                first.connection().send(response);
                return null;
            });
            assertThat(clients.get(1).response().text().equals(body)).isTrue();
            assertThat(clients.get(0).response().text().equals(body)).isTrue();
            Background.result(sent);
        }
        site.respond("small", FRESH);
        assertThat(status(site.get("/"))).contains("uri-miss");
    }

    @Test
    void aResponseThatHasExpiredOnItsWayIsNotJoinedAndEndsWithoutClients() throws Exception {
        Held first = begin(0);
        first.connection().send(CHUNKED.replace(FRESH, CachedSite.EXPIRED) + chunk("old"));
        clients.get(0).reader().responseHead();
        clients.remove(0).reset();
        site.respond("new", FRESH);
        clients.add(site.begin("/"));
        assertThat(clients.get(0).reader().responseHead().fields().one("Cache-Status"))
                .doesNotContain("collapsed");
        Await.until("the backend request ends", () -> first.connection().seenEndingOrNull() != null);
    }

    @Test
    void anEventStreamIsNotStoredAndEndsWithItsClient() throws Exception {
        Held first = begin(0);
        first.connection().send(CHUNKED.replace(FRESH, FRESH + "Content-Type: text/event-stream; charset=utf-8\r\n"));
        assertThat(clients.get(0).reader().responseHead().fields().one("Cache-Status"))
                .doesNotContain("stored");
        clients.remove(0).reset();
        Await.until("the backend request ends", () -> first.connection().seenEndingOrNull() != null);
    }

    @Test
    void nobodyJoinsAResponseThatWasTooLargeLastTime() throws Exception {
        site.respond(request -> CHUNKED + chunk("x".repeat(200_000)) + chunk(""));
        site.get("/");
        site.hold();
        begin(0).connection().send(CHUNKED + chunk("a"));
        clients.get(0).reader().responseHead();
        site.respond("own", FRESH);
        clients.add(site.begin("/"));
        assertThat(clients.get(1).reader().responseHead().fields().one("Cache-Status"))
                .doesNotContain("collapsed");
    }

    @Test
    @Tag("cache")
    void aPauseOfTheBackendDoesNotCountAgainstItsClients() throws Exception {
        site.reload(CachedSite.config("", "pool: app, cache: on, timeouts: { client-idle: 500ms }"));
        Held first = begin(1);
        first.connection().send("HTTP/1.1 200 OK\r\n" + FRESH + "Content-Length: 2\r\n\r\na");
        clients.get(0).reader().responseHead();
        clients.get(0).readExactly(1);
        assertThat(clients.get(0).silentFor(1000)).isTrue();
        first.connection().send("b");
        assertThat(clients.get(0).readExactly(1)).asString().isEqualTo("b");
        assertThat(clients.get(1).response().text()).isEqualTo("ab");
    }

    @Test
    void aLargeResponseStreamsThroughAndASmallChunkedOneIsStored() throws IOException {
        String large = CachedSite.noise(2, 2 << 20);
        site.respond(large, FRESH);
        WireResponse passed = site.get("/large");
        assertThat(passed.text().equals(large)).isTrue();
        assertThat(status(passed)).isEqualTo("fwd=uri-miss; fwd-status=200");

        String small = CachedSite.noise(3, 100_000);
        site.respond(request -> CHUNKED + chunk(small) + chunk(""));
        site.get("/small");
        WireResponse hit = site.get("/small", "Range: bytes=4000-");
        assertThat(hit.text().equals(small.substring(4000))).isTrue();
        assertThat(site.requests).hasSize(2);
    }

    @Test
    @Tag("cache")
    void followersOfASlowPageRetryOneByOneAndTheFirstResponseServesTheRest() throws Exception {
        Held first = begin(20);
        List<Held> retries = List.of(site.nextHeld(), site.nextHeld());
        site.respond("page", CachedSite.EXPIRED);
        for (Held each : List.of(first, retries.get(0), retries.get(1))) {
            each.connection().send(Answers.ok("page", CachedSite.EXPIRED));
        }
        for (RawClient client : clients) {
            assertThat(client.response().text()).isEqualTo("page");
        }
        assertThat(site.requests).hasSizeLessThan(10);
        assertThat(site.outcomes("stale_on_error")).isZero();
    }

    @ParameterizedTest
    @Tag("cache")
    @CsvSource({"ETag: \"1\", 1", "X-Generated: 1, 1000"})
    void noFollowerStreamsATrickleOrAPageThatCannotBeResumed(String header, int bytes) throws Exception {
        Held first = begin(1);
        site.respond("own", FRESH);
        first.connection().send("HTTP/1.1 200 OK\r\n" + FRESH + header + "\r\nContent-Length: 120000\r\n\r\n");
        try (Background threads = new Background()) {
            Future<WireResponse> read = threads.start(() -> clients.get(1).response());
            for (int i = 0; i < 100 && !Await.holdsWithin(Duration.ofMillis(100), read::isDone); i++) {
                first.connection().send("x".repeat(bytes));
            }
            assertThat(read).isDone();
            assertThat(read.get().text()).isEqualTo("own");
        }
    }

    @Test
    void aBare304DoesNotStopCollapsing() throws Exception {
        site.respond(request -> "HTTP/1.1 304 Not Modified\r\n\r\n");
        site.get("/", "If-None-Match: \"1\"");
        site.hold();
        begin(1).connection().send(Answers.ok("page", FRESH));
        assertThat(clients.get(1).response().text()).isEqualTo("page");
    }
}

package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.EXPIRED;
import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.PUBLIC;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What the cache stores, and for whom. */
final class CacheIT {

    private static CachedSite site;
    private static int paths;
    private String path;

    @BeforeAll
    static void start() throws Exception {
        site = CachedSite.start("""
                cache: on, response-headers: { set: { X-Asked: "%{target} %{header.x-who}" } }, routes: [
                  { match: { path: /off/ }, pool: app, cache: off },
                  { match: { path: /ttl/ }, pool: app, cache: { default-ttl: 1m } },
                  { match: { path: /plain/ }, pool: app, cache: { default-ttl: 1m }, request-headers: { remove: [ Cookie ] } },
                  { match: { path: /lang/ }, pool: app, request-headers: { set: { X-Lang: "%{header.x-who}" } } },
                  { match: { path: /zip/ }, pool: app, compression: on },
                  { pool: app } ]""".replace("\n", " "));
    }

    @AfterAll
    static void stop() throws IOException {
        site.close();
    }

    @BeforeEach
    void choosePath() {
        path = "/" + ++paths;
        site.requests.clear();
    }

    private static String[] lines(String cell) {
        return cell == null ? new String[0] : cell.split("~", -1);
    }

    private static String block(String cell) {
        return Stream.of(lines(cell)).map(line -> line + "\r\n").collect(Collectors.joining());
    }

    @Test
    void repeatedHitsKeepTheirOwnHeadersAmongManyResponsesOfOneSize() throws IOException {
        EachVersion version = EachVersion.HTTP_1;
        for (int page = 0; page < 70; page++) {
            site.respond("one", FRESH + "X-Page: " + page + "\r\n");
            version.get(site.node, path + "/" + page);
        }
        for (int hit = 0; hit < 140; hit++) {
            String target = path + "/" + hit / 2;
            assertThat(version.get(site.node, target, "x-who", "user" + hit).headers())
                    .containsEntry("x-page", Integer.toString(hit / 2))
                    .containsEntry("x-asked", target + " user" + hit);
        }
        assertThat(site.requests).hasSize(70);
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void servesAHitWithTheEditsOfItsOwnRequest(EachVersion version) throws IOException {
        site.respond("one", PUBLIC);
        assertThat(version.get(site.node, path, "x-who", "first").headers().get("cache-status"))
                .matches("millrace; fwd=uri-miss; fwd-status=200; ttl=\\d+; stored");
        EachVersion.Reply hit = version.get(site.node, path, "x-who", "second");
        assertThat(hit.body()).isEqualTo("one");
        assertThat(hit.headers()).containsEntry("x-asked", path + " second").containsKeys("age", "date");
        assertThat(hit.headers().get("cache-status")).matches("millrace; hit; ttl=\\d+");
        EachVersion.Reply head = version.send(site.node, "HEAD", path);
        assertThat(head.headers()).containsEntry("content-length", "3");
        assertThat(site.requests).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''     |                   | Cache-Control: max-age=60                  |                   | true
            /off   |                   | Cache-Control: max-age=60                  |                   | false
            ''     |                   | ETag: "1"                                  |                   | false
            /ttl   |                   | X-None: 1                                  |                   | true
            /ttl   | Cookie: user=1    | X-None: 1                                  |                   | false
            /ttl   |                   | X-None: 1                                  | Cookie: user=1    | false
            /plain | Cookie: user=1    | X-None: 1                                  | Cookie: user=2    | true
            ''     | Cookie: user=1    | Cache-Control: max-age=60                  |                   | false
            /ttl   |                   | Cache-Control: private; max-age=0          |                   | false
            /ttl   |                   | Cache-Control: no-store;                   |                   | false
            /ttl   |                   | X-Accel-Expires: 0                         |                   | false
            /ttl   |                   | X-Accel-Expires: @1                        |                   | false
            /ttl   |                   | X-Accel-Expires: 60                        |                   | true
            /ttl   | Cookie: user=1    | Cache-Control: public                      |                   | false
            /ttl   | Authorization: a  | Cache-Control: public                      |                   | false
            /ttl   |                   | Cache-Control: private                     |                   | false
            ''     |                   | Cache-Control: max-age=60, x="a, private   |                   | false
            ''     |                   | Cache-Control: max-age=60, no-store        |                   | false
            ''     |                   | Cache-Control: public, max-age=60~Set-Cookie: a=b |            | false
            ''     | Authorization: a  | Cache-Control: s-maxage=60                 |                   | false
            ''     | X-Api-Key: a      | Cache-Control: max-age=60                  |                   | false
            ''     |                   | Cache-Control: max-age=60                  | Authorization: a  | false
            ''     | Authorization: a  | Cache-Control: public, max-age=60          | Authorization: b  | true
            ''     | Cache-Control: no-store | Cache-Control: max-age=60            |                   | false
            ''     |                   | Cache-Control: max-age=60                  | Cache-Control: max-age=0 | false
            ''     | A: 1              | Cache-Control: max-age=60~Vary: a          | A: 1              | true
            ''     | A: 1              | Cache-Control: max-age=60~Vary: a          | A: 2              | false
            ''     | A: 1~Connection: A | Cache-Control: max-age=60~Vary: a         | A: 1              | false
            ''     | A-B: 1~A.B: 2     | Cache-Control: max-age=60~Vary: A-B        | A-B: 1            | false
            ''     |                   | Cache-Control: max-age=60~Vary: *          |                   | false
            ''     |                   | Cache-Control: max-age=60~Vary: X-Forwarded-For |              | false
            /lang  | X-Who: de~X-Lang: fr | Cache-Control: s-maxage=60~Vary: X-Lang  | X-Who: fr~X-Lang: fr | false
            /lang  | X-Who: de~X-Lang: fr | Cache-Control: s-maxage=60~Vary: X-Lang  | X-Who: de         | true
            ''     | X-Forwarded-Other: x  | Cache-Control: s-maxage=60             |                   | false
            ''     | X-Forwarded-Scheme: x | Cache-Control: max-age=60              |                   | true
            ''     | X-Original-URL: /x | Cache-Control: max-age=60                 |                   | true
            """)
    void reusesAResponseOnlyWhereItMay(String route, String first, String response, String second, boolean reused)
            throws IOException {
        site.respond("first", block(response));
        site.get(route + path, lines(first));
        site.respond("second", block(response));
        assertThat(site.get(route + path, lines(second)).text()).isEqualTo(reused ? "first" : "second");
    }

    @Test
    void aForgedForwardedHostReachesNeitherBackendNorCache() throws IOException {
        site.respond(request -> Answers.ok("to " + request.fields().all("X-Forwarded-Host"), FRESH));
        site.get(path, "X-Forwarded-Host: evil.example");
        assertThat(site.get(path).text()).doesNotContain("evil");
        assertThat(site.node
                        .exchange("GET " + path + " HTTP/1.1\r\nHost: b\r\n\r\n")
                        .fields()
                        .one("Cache-Status"))
                .contains("uri-miss");
    }

    @Test
    void revalidatesAndTakesTheNewHeaders() throws IOException {
        site.respond("body", EXPIRED + "ETag: \"1\"\r\nX-Version: 1\r\n");
        site.get(path);
        site.respond(request -> "HTTP/1.1 304 Not Modified\r\nX-Version: 2\r\n\r\n");
        WireResponse confirmed = site.get(path, "If-None-Match: \"0\"");
        assertThat(site.requests.get(1).fields().one("If-None-Match")).isEqualTo("\"1\"");
        assertThat(confirmed.text()).isEqualTo("body");
        assertThat(status(confirmed)).isEqualTo("fwd=stale; fwd-status=304; stored");
        WireResponse hit = site.get(path);
        assertThat(status(hit)).isEqualTo("hit");
        assertThat(hit.fields().one("X-Version")).isEqualTo("2");
    }

    @Test
    void aCookieInA304IsOnlyForTheClientThatAsked() throws IOException {
        site.respond("body", EXPIRED + "ETag: \"1\"\r\n");
        site.get(path);
        site.respond(request -> "HTTP/1.1 304 Not Modified\r\nSet-Cookie: user=1\r\n\r\n");
        assertThat(site.get(path).fields().one("Set-Cookie")).isEqualTo("user=1");
        site.respond("next", FRESH);
        assertThat(site.get(path).text()).isEqualTo("next");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            If-None-Match: "0", W/"1"                            | 304 | ''
            If-None-Match: "0"~If-Modified-Since: Fri, 01 Jan 2021 00:00:00 GMT | 200 | 0123456789
            If-Modified-Since: Wed, 01 Jan 2020 00:00:00 GMT     | 304 | ''
            If-Modified-Since: Tue, 31 Dec 2019 00:00:00 GMT     | 200 | 0123456789
            Range: bytes=2-4                                     | 206 | 234
            Range: bytes=-2~If-Range: "1"                        | 206 | 89
            Range: bytes=-2~If-Range: "0"                        | 200 | 0123456789
            Range: bytes=10-                                     | 416 | ''
            """)
    void appliesConditionsAndRangesOnAMissAndOnAHit(String headers, int status, String body) throws IOException {
        site.respond("0123456789", FRESH + "ETag: \"1\"\r\nLast-Modified: Wed, 01 Jan 2020 00:00:00 GMT\r\n");
        for (int i = 0; i < 2; i++) {
            WireResponse response = site.get(path, lines(headers));
            assertThat(response.status()).isEqualTo(status);
            assertThat(response.text()).isEqualTo(body);
        }
        assertThat(site.requests).hasSize(1);
    }

    private static String partial(String range, String body, String headers) {
        return Answers.ok(body, headers + "Content-Range: bytes " + range + "\r\n")
                .replace("200 OK", "206 Partial Content");
    }

    @ParameterizedTest
    @CsvSource({"no-store, 0-, 0-2/3, abc", "no-store, 1-1, 1-1/3, b", "max-age=600, 1-1, 1-1/9999999999, b"})
    void aRangeOfAResponseThatIsNotStoredTakesOneRequest(String control, String asked, String sent, String body)
            throws IOException {
        site.respond(request -> partial(sent, body, "Cache-Control: " + control + "\r\n"));
        for (int i = 0; i < 2; i++) {
            assertThat(site.get(path, "Range: bytes=" + asked).text()).isEqualTo(body);
        }
        assertThat(site.requests)
                .hasSize(2)
                .allMatch(request -> request.fields().has("Range"));
    }

    @Test
    void aRangeWithTheWholeBodyIsStored() throws IOException {
        site.respond(request -> partial("0-2/3", "abc", FRESH));
        assertThat(site.get(path, "Range: bytes=0-").fields().one("Content-Range"))
                .isEqualTo("bytes 0-2/3");
        WireResponse whole = site.get(path);
        assertThat(whole).extracting(WireResponse::status, WireResponse::text).containsExactly(200, "abc");
        assertThat(whole.fields().has("Content-Range")).isFalse();
        assertThat(site.requests).hasSize(1);
    }

    @Test
    void rangesComeFromTheBackendWhileTheWholeResponseIsFetched() throws Exception {
        site.respond(request -> request.fields().has("Range") ? partial("2-2/3", "c", FRESH) : null);
        assertThat(site.get(path, "Range: bytes=2-").text()).isEqualTo("c");
        CachedSite.Held whole = site.nextHeld();
        whole.connection().sendSeen("HTTP/1.1 200 OK\r\n" + FRESH + "Content-Length: 3\r\n\r\na");
        assertThat(status(site.get(path, "Range: bytes=2-"))).isEqualTo("fwd=uri-miss; fwd-status=206");
        whole.connection().send("bc");
        assertThat(site.get(path).text()).isEqualTo("abc");
        assertThat(site.requests).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({"private, 3", "max-age=600, 2"})
    void theBackendAnswersAConditionOnAMiss(String control, int requests) throws IOException {
        String headers = "ETag: \"1\"\r\nCache-Control: " + control + "\r\n";
        site.respond(request -> request.fields().has("If-None-Match")
                ? "HTTP/1.1 304 Not Modified\r\n" + headers + "\r\n"
                : Answers.ok("abc", headers));
        assertThat(status(site.get(path, "If-None-Match: \"1\""))).isEqualTo("fwd=uri-miss; fwd-status=304");
        assertThat(site.get(path, "If-None-Match: \"1\"").status()).isEqualTo(304);
        assertThat(site.get(path).text()).isEqualTo("abc");
        assertThat(site.requests).hasSize(requests);
    }

    @Test
    void aSuccessfulChangeInvalidatesItsUrlAndItsLocation() throws IOException {
        site.respond("old", FRESH);
        List<String> targets = List.of(path, path + "?new");
        for (String target : targets) {
            site.get(target);
        }
        String post = "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx";
        site.respond(request -> "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
        assertThat(status(site.node.exchange(post))).isEqualTo("fwd=method");
        assertThat(site.get(path).text()).isEqualTo("old");
        site.respond("new", "Location: http://a" + path + "?new\r\n");
        site.node.exchange(post);
        for (String target : targets) {
            assertThat(site.get(target).text()).isEqualTo("new");
        }
    }

    @Test
    void compressesAHitForEachClientAnew() throws IOException {
        String text = "text ".repeat(500);
        site.respond(text, FRESH + "Content-Type: text/plain\r\n");
        assertThat(site.get("/zip" + path, "Accept-Encoding: gzip").body()).hasSizeLessThan(200);
        assertThat(site.get("/zip" + path).text()).isEqualTo(text);
        assertThat(site.get("/zip" + path, "Accept-Encoding: gzip").fields().one("Content-Encoding"))
                .isEqualTo("gzip");
        assertThat(site.requests).hasSize(1);
    }

    @Test
    void servesPipelinedHitsAndMissesInOrder() throws IOException {
        site.respond(request -> Answers.ok(request.target(), request.target().endsWith("0") ? "" : FRESH));
        List<String> targets =
                IntStream.range(0, 12).mapToObj(i -> path + "?" + i % 3).toList();
        try (RawClient client = site.node.connect()) {
            client.send(targets.stream().map(CachedSite::request).collect(Collectors.joining()));
            for (String target : targets) {
                assertThat(client.response().text()).isEqualTo(target);
            }
        }
        assertThat(site.requests).hasSize(6);
    }

    @Test
    void relaysInterimResponsesAndTrailersThatItDoesNotStore() throws IOException {
        site.respond(request -> "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n" + FRESH
                + "Trailer: Sum\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\nSum: 1\r\n\r\n");
        try (RawClient client = site.node.connect().send(CachedSite.request(path))) {
            assertThat(client.reader().responseHead().status()).isEqualTo(103);
            assertThat(client.response().trailers().one("Sum")).isEqualTo("1");
        }
    }

    @Test
    void onlyIfCachedNeverReachesTheBackend() throws IOException {
        assertThat(site.get(path, "Cache-Control: only-if-cached").status()).isEqualTo(504);
        assertThat(site.requests).isEmpty();
    }
}

package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.CachedSite.EXPIRED;
import static io.millrace.proxy.feature.cache.CachedSite.FRESH;
import static io.millrace.proxy.feature.cache.CachedSite.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.cache.CachedSite.Held;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A lifetime alone may be meant for one user's browser, so it does not let the cache share that user's page. */
final class PersonalResponsesIT {
    private static final String ANN = "Cookie: ann";
    private static final String BEN = "Cookie: ben";
    private static final String TAGGED = "ETag: \"1\"\r\n";

    private static CachedSite site;
    private static int paths;
    private String path;

    @BeforeAll
    static void start() throws Exception {
        site = CachedSite.start("""
                cache: on, routes: [
                  { match: { path: /fixed/ }, pool: app, request-headers: { set: { X-Site: shop } } },
                  { match: { path: /copied/ }, pool: app,
                    request-headers: { set: { X-User: "%{header.cookie}" }, remove: [ Cookie ] } },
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

    private static String user(WireRequest request) {
        return Stream.of("Cookie", "Private-Token")
                .flatMap(name -> request.fields().all(name).stream())
                .findFirst()
                .orElse("guest");
    }

    private static String notModified(String headers) {
        return "HTTP/1.1 304 Not Modified\r\n" + headers + "\r\n";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Cookie        | Cache-Control: max-age=60
            Private-Token | Cache-Control: max-age=60
            Cookie        | Expires: Thu, 01 Jan 2150 00:00:00 GMT
            """)
    void eachUserGetsTheirOwnPage(String login, String lifetime) throws IOException {
        site.respond(request -> Answers.ok(user(request), lifetime + "\r\n"));
        assertThat(site.get(path, login + ": ann").text()).isEqualTo("ann");
        assertThat(site.get(path, login + ": ben").text()).isEqualTo("ben");
        assertThat(site.get(path).text()).isEqualTo("guest");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''      | Cookie: a                 | max-age=60                            | false
            ''      | Cookie: a                 | public, max-age=60                    | true
            ''      | Cookie: a                 | s-maxage=60                           | true
            ''      | Cookie: a                 | max-age=60, x; s-maxage=60            | false
            ''      | Cookie: a                 | max-age=60, x="public, s-maxage=60"   | false
            ''      | Sesame: a                 | s-maxage=60                           | true
            ''      | Cookie: a                 | max-age=60~Vary: Accept-Encoding      | false
            ''      | Cookie: a~Cookie: b       | max-age=60~Vary: Accept, cookie       | true
            ''      | Cookie: a~Sesame: a       | max-age=60~Vary: Cookie               | false
            ''      | Cookie: a~Sesame: a       | max-age=60~Vary: Sesame               | false
            ''      | Cookie: a~Sesame: a       | max-age=60~Vary: Sesame~Vary: Cookie  | true
            ''      | Authorization: a          | max-age=60~Vary: Authorization        | false
            /fixed  | Cookie: a                 | max-age=60~Vary: Cookie               | true
            /copied | Cookie: a                 | max-age=60~Vary: Cookie               | false
            /copied | Cookie: a                 | max-age=60~Vary: X-User               | true
            """)
    void aUsersResponseIsStoredOnlyIfItIsForAllOrKeepsUsersApart(
            String route, String request, String control, boolean stored) throws IOException {
        site.respond("page", "Cache-Control: " + control.replace("~", "\r\n") + "\r\n");
        String[] headers = request.split("~", -1);
        site.get(route + path, headers);
        assertThat(status(site.get(route + path, headers)).equals("hit")).isEqualTo(stored);
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 61, 62, 63, 64, 65})
    void aCredentialCountsBehindAnyNumberOfHeaders(int ordinary) throws IOException {
        site.respond("ann", FRESH + "Vary: Accept, Cookie\r\n");
        String[] before =
                IntStream.range(0, ordinary).mapToObj(i -> "Accept: a").toArray(String[]::new);
        site.get(path, String.join("\r\n", before), ANN, "Sesame: ann");
        site.respond("other", FRESH);
        assertThat(site.get(path, String.join("\r\n", before), ANN).text()).isEqualTo("other");
    }

    @ParameterizedTest
    @ValueSource(strings = {ANN, "Private-Token: ann"})
    void aUserGetsWhatAnAnonymousRequestHasStored(String login) throws IOException {
        site.respond("asset", FRESH);
        site.get(path);
        assertThat(status(site.get(path, login))).isEqualTo("hit");
    }

    @Test
    void aReloadByAUserDoesNotReplaceTheSharedPage() throws IOException {
        site.respond(request -> Answers.ok(user(request), FRESH));
        site.get(path);
        assertThat(site.get(path, ANN, "Cache-Control: no-cache").text()).isEqualTo("ann");
        WireResponse hit = site.get(path);
        assertThat(hit.text()).isEqualTo("guest");
        assertThat(status(hit)).isEqualTo("hit");
    }

    @ParameterizedTest
    @ValueSource(strings = {BEN, "Accept: */*"})
    void aWaitingClientDoesNotGetAnothersPage(String header) throws Exception {
        site.hold();
        try (RawClient ann = site.begin(path, ANN)) {
            Held first = site.nextHeld();
            try (RawClient other = site.begin(path, header)) {
                site.respond("own", FRESH);
                first.connection().send(Answers.ok("ann", FRESH));
                assertThat(ann.response().text()).isEqualTo("ann");
                assertThat(other.response().text()).isEqualTo("own");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "HEAD"})
    void aUsers304NeitherUpdatesNorRemovesTheSharedResponse(String method) throws IOException {
        site.respond("asset", EXPIRED + TAGGED);
        site.get(path);
        site.respond(request -> notModified(request.fields().has("Cookie") ? "X-Csrf-Token: ann\r\n" : ""));
        try (RawClient ann = site.node.connect()) {
            ann.send(CachedSite.request(path, ANN).replaceFirst("GET", method));
            assertThat(ann.response(method).fields().one("X-Csrf-Token")).isEqualTo("ann");
        }
        WireResponse guest = site.get(path);
        assertThat(guest.text()).isEqualTo("asset");
        assertThat(guest.fields().has("X-Csrf-Token")).isFalse();
    }

    @Test
    void a304CannotWidenTheAudienceOfAUsersVariant() throws IOException {
        site.respond("ann", EXPIRED + TAGGED + "Vary: Cookie\r\n");
        site.get(path, ANN);
        site.respond(request -> notModified("Vary: Accept-Encoding\r\n"));
        assertThat(site.get(path, ANN).text()).isEqualTo("ann");
        site.respond("ben", FRESH);
        assertThat(site.get(path, BEN).text()).isEqualTo("ben");
    }

    @Test
    void aBackgroundRefreshWithAUsersCookieIsNotStored() throws Exception {
        site.respond("old", EXPIRED + "Cache-Control: stale-while-revalidate=600\r\n");
        site.get(path);
        site.respond(request -> Answers.ok(user(request), FRESH));
        assertThat(site.get(path, ANN).text()).isEqualTo("old");
        Await.until("the refresh ends", () -> !cachedText().equals("old"));
        assertThat(site.get(path).text()).isEqualTo("guest");
    }

    /** It never starts a refresh of its own within a second of the last one. */
    private String cachedText() {
        try {
            return site.get(path, "Cache-Control: only-if-cached").text();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @CsvSource({"0-2, ann", "1-1, n"})
    void aUsersRangeStoresNothing(String range, String part) throws IOException {
        site.respond(request -> request.fields().has("Range")
                ? Answers.ok(part, FRESH + "Content-Range: bytes " + range + "/3\r\n")
                        .replace("200 OK", "206 Partial Content")
                : Answers.ok(user(request), FRESH));
        assertThat(site.get(path, ANN, "Range: bytes=" + range).text()).isEqualTo(part);
        assertThat(site.get(path).text()).isEqualTo("guest");
        assertThat(site.requests).hasSize(2);
    }
}

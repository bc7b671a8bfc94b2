package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests that are refused, and that nothing comes of them. */
@ExtendWith(CleanState.class)
@Tag("lab")
class RefusalsIT {

    private static final String ENDPOINT = "/pools/app/endpoints/127.0.0.1:9";

    @TempDir
    private static Path folder;

    private static AdminNode node;

    @BeforeAll
    static void start() throws Exception {
        node = AdminNode.start(folder, """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
                """);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static void requireRefused(WireResponse response, int status, String detail) throws Exception {
        assertThat(response.status()).as(response.text()).isEqualTo(status);
        assertThat(response.fields().all("content-type")).containsExactly("application/problem+json");
        assertThat(AdminNode.json(response).at("/status").asInt()).isEqualTo(status);
        assertThat(AdminNode.json(response).at("/detail").asString()).startsWith(detail);
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
        assertThat(node.get("/health").status()).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET    | /nothing                       | 404 | no such path",
                "GET    | /console                       | 404 | no such path",
                "GET    | /status/                       | 404 | no such path",
                "GET    | //status                       | 404 | no such path",
                "GET    | /../../etc/passwd              | 404 | no such path",
                "GET    | /%2e%2e/%2e%2e/etc/passwd      | 404 | no such path",
                "GET    | /pools/..%2f..%2fetc%2fpasswd  | 404 | no such pool",
                "GET    | /pools/%zz                     | 400 | invalid percent-encoding in the path",
                "GET    | http://localhost/status        | 400 | the request target is not a path",
                "GET    | /pools/other                   | 404 | no such pool",
                "GET    | /pools/app/endpoints/127.0.0.1 | 404 | no such endpoint",
                "GET    | /pools/app/zones/b             | 404 | no such zone",
                "GET    | /zones/b                       | 404 | no such zone",
                "GET    | /cluster                       | 404 | no such cluster",
                "GET    | /events?after=x                | 400 | after (expected: a whole number",
                "GET    | /events?limt=1                 | 400 | unknown query parameter (expected: ",
                "GET    | /pools?pretty                  | 400 | unknown query parameter (expected: none)",
                "GET    | /status?pretty                 | 400 | unknown query parameter (expected: omit)",
                "GET    | /connections?by=name           | 400 | by (expected: age, bytes)",
                "GET    | /events?limit=1001             | 400 | limit (expected: a whole number 0..1000)",
                "GET    | /reload                        | 405 | expected: POST",
                "DELETE | /pools/app                     | 405 | expected: GET",
                "POST   | /status                        | 405 | expected: GET",
                "POST   | /reload                        | 415 | missing content type (expected: Content-Type: application/json)",
            })
    void whatLeadsNowhere(String method, String target, int status, String detail) throws Exception {
        String length = method.equals("POST") ? "Content-Length: 0\r\n" : "";
        requireRefused(
                node.exchange(method + " " + target + " HTTP/1.1\r\nHost: localhost\r\n" + length + "\r\n"),
                status,
                detail);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "``                                     | missing request body (expected: JSON",
                "{                                      | not JSON",
                "{} {}                                  | ",
                "[]                                     | ",
                "null                                   | null (expected: a JSON object)",
                "{}                                     | nothing to change",
                "{\"sate\": \"draining\"}               | sate: ",
                "{\"state\": \"drained\"}               | state: ",
                "{\"state\": 1}                         | state: ",
                "{\"weight\": 257}                      | weight 257 (expected: 0..256)",
                "{\"weight\": -1}                       | weight -1",
                "{\"weight\": \"5\"}                    | weight: ",
                "{\"weight\": 1.5}                      | weight: ",
                "{\"weight\": 5, \"weight\": 6}         | ",
                "{\"weight\": 5, \"expires\": \"soon\"} | expires (expected: a duration",
                "{\"weight\": 5, \"reason\": \"a\\nb\"} | reason (expected: one line",
                "{\"reason\": {\"a\": [[[[[[[[[]]]]]]]]]}} | ",
            })
    void aBodyThatSaysNothingThatCouldBeDone(String json, String detail) throws Exception {
        requireRefused(node.post(ENDPOINT, json), 400, detail == null ? "" : detail);
    }

    @Test
    void aWeightOfAZone() throws Exception {
        requireRefused(node.post("/zones/a", "{\"weight\": 1}"), 400, "a zone has no weight");
    }

    @ParameterizedTest
    @CsvSource({
        "evil.example,           , 403, Host not allowed",
        "evil.example:9900,      , 403, Host not allowed",
        "localhost.evil.example, , 403, Host not allowed",
        "127.0.0.1.evil.example, , 403, Host not allowed",
        "127.0.0.1:9900, http://evil.example, 403, Origin not allowed",
        "127.0.0.1:9900, https://127.0.0.1:9900, 403, Origin not allowed",
        "127.0.0.1:9900, http://127.0.0.1:8080, 403, Origin not allowed",
        "localhost, null, 403, Origin not allowed",
    })
    void whatAPageOfSomebodyElseMadeABrowserSend(String host, String origin, int status, String detail)
            throws Exception {
        String field = origin == null ? "" : "Origin: " + origin + "\r\n";
        requireRefused(
                node.exchange("GET /status HTTP/1.1\r\nHost: " + host + "\r\n" + field + "\r\n"), status, detail);
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1:9900, http://127.0.0.1:9900", "[::1]:9900, http://[::1]:9900", "LOCALHOST, http://localhost"
    })
    void anOwnPageMayAsk(String host, String origin) throws Exception {
        String request = "GET /status HTTP/1.1\r\nHost: " + host + "\r\nOrigin: " + origin + "\r\n\r\n";
        assertThat(node.exchange(request).status()).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "GET /status HTTP/1.1\\r\\n                                   | 400",
                "GET /status HTTP/1.1\\r\\nHost: a\\r\\nHost: b\\r\\n         | 400",
                "GET /status HTTP/1.1\\r\\nHost: localhost\\r\\nA B: c\\r\\n  | 400",
                "GET /STATUS-LONG HTTP/1.1\\r\\nHost: localhost\\r\\n         | 414",
                "GET /status HTTP/1.1\\r\\nHost: localhost\\r\\nA: LONG\\r\\n | 431",
            })
    void whatIsNoRequestOrTooLong(String head, int status) throws Exception {
        String request = head.replace("\\r\\n", "\r\n").replace("LONG", "x".repeat(20_000)) + "\r\n";
        try (RawClient client = node.connect()) {
            client.send(request);
            requireRefused(client.response(), status, "");
        }
    }

    @Test
    void aBodyThatIsTooLarge() throws Exception {
        WireResponse response = node.exchange("POST /reload HTTP/1.1\r\nHost: localhost\r\n"
                + "Content-Type: application/json\r\nContent-Length: 65537\r\n\r\n");
        assertThat(response.status()).isEqualTo(413);
        assertThat(node.get("/health").status()).isEqualTo(200);
    }
}

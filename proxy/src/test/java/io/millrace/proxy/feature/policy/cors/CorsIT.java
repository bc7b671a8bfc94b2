package io.millrace.proxy.feature.policy.cors;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(CleanState.class)
final class CorsIT {
    private static final String ALLOW_ORIGIN = "Access-Control-Allow-Origin";
    private static final String ORIGIN = "https://x.a.test";
    private static final String FROM = "Origin: " + ORIGIN + "\r\n";
    private static final String PREFLIGHT =
            FROM + "Access-Control-Request-Method: PATCH\r\nAccess-Control-Request-Headers: authorization,x-a\r\n";
    private static final String AUTH = "auth: { forward: { pool: app, path: /auth } }";

    @AutoClose
    private TestNode node;

    @AutoClose
    private RecordingBackend app;

    private void start(String listenerKey, String routeKeys) throws Exception {
        app = RecordingBackend.start(BackendScript.http(request -> request.target()
                        .equals("/auth")
                ? "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n"
                : Answers.ok(
                        "app", "Cache-Control: max-age=60\r\nVary: X-Origin\r\n" + ALLOW_ORIGIN + ": backend\r\n")));
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    cors: { origins: "https://*.a.test", methods: [ put, PATCH ], credentials: true, max-age: 2147483647s }
                    %s
                    routes: [ { match: { path: /app }, pool: app, %s } ]
                pools: [ { name: app, health-check: off, endpoints: [ "%s" ] } ]
                """.formatted(listenerKey, routeKeys, app.address()));
    }

    private static String request(String line, String headers) {
        return line + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n";
    }

    private Fields send(String line, String headers, int status) throws IOException {
        WireResponse response = node.exchange(request(line, headers));
        assertThat(response.status()).isEqualTo(status);
        return response.fields();
    }

    @Test
    void onlyAPreflightSkipsAuthenticationAndItReachesNoBackend() throws Exception {
        start(AUTH, "");
        try (RawClient client = node.connect()) {
            Fields fields = client.exchange(request("OPTIONS /app", PREFLIGHT)).fields();
            assertThat(fields.one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
            assertThat(fields.one("Access-Control-Allow-Methods")).isEqualTo("PUT, PATCH");
            assertThat(fields.one("Access-Control-Allow-Credentials")).isEqualTo("true");
            assertThat(fields.one("Access-Control-Max-Age")).isEqualTo("2147483647");
            assertThat(fields.has("Access-Control-Allow-Headers")).isFalse();
            assertThat(send("OPTIONS /app", PREFLIGHT.replace("a.test", "b.test"), 204)
                            .lines())
                    .noneMatch(line -> line.name().startsWith("Access-Control"));
            assertThat(app.connections()).isEmpty();
            WireResponse next = client.exchange(request("GET /app", ""));
            assertThat(next.status()).isEqualTo(401);
            assertThat(next.fields().has(ALLOW_ORIGIN)).isFalse();
        }
        assertThat(send("OPTIONS /app", FROM, 401).one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
        send("GET /app", PREFLIGHT, 401);
    }

    @ParameterizedTest
    @CsvSource({"'access: { deny: [ 127.0.0.0/8 ] }', 403, 403", "'rate-limit: { rate: 1/h, burst: 1 }', 204, 204"})
    void onlyTheAccessListOfARouteAppliesToPreflights(String keys, int first, int second) throws Exception {
        start(AUTH, keys);
        send("OPTIONS /app", PREFLIGHT, first);
        assertThat(send("OPTIONS /app", PREFLIGHT, second).one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"cache: on", "request-headers: { set: { Origin: 'https://inner.a.test' } }"})
    void eachClientGetsTheHeadersOfItsOwnOrigin(String keys) throws Exception {
        start("", keys);
        assertThat(send("GET /app", FROM, 200).all(ALLOW_ORIGIN)).containsExactly(ORIGIN);
        Fields second = send("GET /app", "Origin: https://y.a.test\r\n", 200);
        assertThat(second.all(ALLOW_ORIGIN)).containsExactly("https://y.a.test");
        assertThat(second.has("Age")).isEqualTo(keys.contains("cache"));
        for (String other : List.of("", "Origin: https://b.test\r\n", FROM + FROM)) {
            Fields fields = send("GET /app", other, 200);
            assertThat(fields.has(ALLOW_ORIGIN)).isFalse();
            assertThat(fields.one("Vary")).isEqualTo("X-Origin, Origin");
        }
    }

    @Test
    void aScriptGetsItsWholeBurstAndThenAReadable429() throws Exception {
        start("", "rate-limit: { rate: 1/h, burst: 2 }");
        for (int status : List.of(200, 200, 429)) {
            send("OPTIONS /app", PREFLIGHT, 204);
            assertThat(send("PUT /app", FROM, status).one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
        }
    }

    @Test
    void localErrorsGetTheHeaders() throws Exception {
        start("", "max-body: 1");
        assertThat(send("GET /none", FROM, 404).one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
        assertThat(send("POST /app", FROM + "Content-Length: 9\r\n", 413).one(ALLOW_ORIGIN))
                .isEqualTo(ORIGIN);
        assertThat(send("GET /app", "no colon\r\n", 400).has(ALLOW_ORIGIN)).isFalse();
        app.script(BackendScript.once(""));
        assertThat(send("GET /app", FROM, 502).one(ALLOW_ORIGIN)).isEqualTo(ORIGIN);
    }

    @ParameterizedTest
    @CsvSource({"cors: { origins: '*' }, *", "cors: off, backend"})
    void aRouteReplacesTheListenersPolicy(String keys, String allowed) throws Exception {
        start("", keys);
        Fields fields = send("GET /app", "", 200);
        assertThat(fields.one(ALLOW_ORIGIN)).isEqualTo(allowed);
        assertThat(fields.one("Vary")).isEqualTo("X-Origin");
    }

    @Test
    void wildcardsAreSpelledOutWithCredentials() throws Exception {
        start(
                "",
                "cors: { origins: '*', methods: '*', headers: '*', expose-headers: '*', credentials: true, unsafe-any-origin: true }");
        Fields fields = send("OPTIONS /app", PREFLIGHT, 204);
        assertThat(fields.one("Access-Control-Allow-Methods")).isEqualTo("PATCH");
        assertThat(fields.one("Access-Control-Allow-Headers")).isEqualTo("authorization,x-a");
        try (Http2Client client = Http2Client.connect(node.web())) {
            Map<String, String> headers = client.headers(
                            1, true, Http2Client.request("GET", "/app", "origin", "http://b.test"))
                    .answer(1)
                    .fields();
            assertThat(headers).containsEntry("access-control-allow-origin", "http://b.test");
            assertThat(headers.get("access-control-expose-headers"))
                    .contains("Cache-Control")
                    .doesNotContain("*");
        }
    }
}

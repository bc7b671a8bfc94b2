package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** File order, path forms, scheme and source over real connections. */
final class RouteKeysIT {
    private static final String PROTO = "x-forwarded-proto";

    private static final String FILE = """
            networks: { office: [ 192.0.2.0/24 ] }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                http2: { enabled: on }
                forwarded: { trusted-proxies: [ 127.0.0.1 ] }
                request-headers: { set: { X-Forwarded-Proto: other } }
                response-headers: { set: { X-Scheme: "%{scheme}" } }
                routes:
                  - { match: { scheme: http }, redirect: { location: "%{scheme}://%{host}:%{listener_port}%{target}" } }
                  - { match: { path: /who, source: office }, respond: { body: "office %{scheme}" } }
                  - { match: { path: /who }, pool: app }
                  - { match: { raw: { target: "/%61?b" } }, respond: { body: target } }
                  - { match: { path: /host, headers: { Host: { regex: . } } }, respond: { body: named } }
              - name: sent
                bind: 127.0.0.1:0
                protocol: http
                routes:
                  - { match: { raw: { target: "/?a" } }, respond: { body: target } }
                  - { match: { raw: { query: { contains: "%41" } } }, respond: { body: query } }
                  - { match: { raw: { query: { present: false } } }, respond: { body: none } }
              - name: switched
                bind: 127.0.0.1:0
                protocol: http
                routes:
                  - { match: { file-exists: DIR/down }, respond: { status: 503 } }
                  - { match: { not: { file-exists: DIR/down } }, respond: { body: open } }
              - name: logged
                bind: 127.0.0.1:0
                protocol: http
                access-log: { to: "DIR/http.log", format: "%{scheme} %{listener_port} %{route} %{query}" }
                route-order: file
                routes:
                  - { match: { headers: { X-A: a } }, pool: app }
                  - { match: { headers: { X-A: b } }, pool: app }
                  - { match: { scheme: https }, pool: app }
              - name: relay
                bind: 127.0.0.1:0
                protocol: tcp
                access-log: { to: "DIR/tcp.log", format: "%{scheme} %{listener_port}" }
                pool: app
              - name: decoded
                bind: 127.0.0.1:0
                protocol: http
                route-order: file
                path-form: decoded
                routes: &routes
                  - { match: { path-prefix: /admin }, respond: { status: 403 } }
                  - { match: { path-prefix: /odd }, pool: app, rewrite: { prefix: / } }
                  - { match: { path-prefix: [ /img, /img/v2 ], ignore-case: true }, pool: app, rewrite: { prefix: /i/ } }
                  - { match: { path-prefix: /old }, pool: app, rewrite: { regex: "^/old/(a b|a%20b|a%2fb|c)", to: /new/$1 } }
                  - { match: { path-prefix: /go }, redirect: { prefix: / } }
                  - match: { path-prefix: /to }
                    redirect: { regex: "^/to(.*)", location: "https://b.test$1%{query_suffix}" }
                  - { match: { path-prefix: /in }, redirect: { regex: "^/in(.*)", location: "$1?p=$1$$&%{query}" } }
                  - { match: { path-suffix: .txt }, static: DIR/public }
                  - pool: app
              - { name: raw, bind: "127.0.0.1:0", protocol: http, route-order: file, path-form: raw, routes: *routes }
              - { name: normalized, bind: "127.0.0.1:0", protocol: http, route-order: file, routes: *routes }
              - name: lines
                bind: 127.0.0.1:0
                protocol: http
                route-order: file
                path-form: decoded
                routes:
                  - { match: { path-regex: "^/health$" }, pool: app }
                  - { match: { path-regex: "^/open/.*[.]php$" }, respond: { status: 403 } }
                  - { match: { path: /open }, pool: app }
                  - { match: { path: /files }, rewrite: { regex: "^/files/(.*)$", to: /public/$1 }, pool: app }
                  - { match: { path: /go }, redirect: { regex: "^/go/(.*)$", location: /new/$1 } }
                  - { respond: { status: 401 } }
              - name: excluding
                bind: 127.0.0.1:0
                protocol: http
                routes: &excluding
                  - { match: { headers: { Host: { prefix: admin. } } }, respond: { status: 403 } }
                  - { match: { headers: { Host: staff.test } }, respond: { status: 403 } }
                  - { match: { not: [ { path: [ /a%40b, /%c3%a9 ] }, { headers: { Host: inner } } ] }, pool: app }
                  - { respond: { status: 401 } }
              - name: excluding-raw
                bind: 127.0.0.1:0
                protocol: http
                route-order: file
                path-form: raw
                routes: *excluding
              - name: sni
                bind: 127.0.0.1:0
                protocol: tls-passthrough
                route-order: file
                routes:
                  - { match: { host-regex: ^local, source: 127.0.0.0/8, not: { host: local.no.test } }, pool: echo }
                  - { match: { source: office }, pool: echo }
            pools: [ { name: app, endpoints: [ "APP" ] }, { name: echo, endpoints: [ "ECHO" ] } ]
            """;

    @TempDir
    private static Path directory;

    private static RecordingBackend app;
    private static RecordingBackend echo;
    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        Files.writeString(Files.createDirectories(directory.resolve("public/a")).resolve("b.txt"), "file");
        Files.writeString(directory.resolve("secret.txt"), "secret");
        app = RecordingBackend.start(BackendScript.http(request -> Answers.ok(request.target())));
        echo = RecordingBackend.start(BackendScript.echo());
        node = TestNode.start(FILE.replace("APP", app.address())
                .replace("ECHO", echo.address())
                .replace("DIR", directory.toString()));
    }

    @AfterAll
    static void stop() throws Exception {
        node.close();
        app.close();
        echo.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP_1", "HTTP_2"})
    void aTrustedProxyReportsSchemeAndSource(EachVersion http) throws Exception {
        assertThat(http.get(node, "/who?a").headers().get("location"))
                .startsWith("http://")
                .endsWith(":" + node.web().getPort() + "/who?a");
        assertThat(http.get(node, "/who", PROTO, "https", "x-forwarded-for", "192.0.2.7")
                        .body())
                .isEqualTo("office https");

        EachVersion.Reply forwarded = http.get(node, "/who", PROTO, "https");
        assertThat(forwarded.body()).isEqualTo("/who");
        assertThat(forwarded.headers()).containsEntry("x-scheme", "https");
    }

    @ParameterizedTest
    @CsvSource({
        "/?a, target",
        "http://a?a, target",
        "http://a/?a, target",
        "/?%61, 404",
        "/?x=%41, query",
        "/%41?A, 404",
        "/, none",
        "/?, none"
    })
    void rawSeesTheTargetAndTheQueryAsSent(String target, String expected) throws Exception {
        assertThat(get("sent", target, "")).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void theRawTargetIsTheSameInEveryVersion(EachVersion http) throws Exception {
        assertThat(http.get(node, "/%61?b", PROTO, "https").body()).isEqualTo("target");
    }

    @Test
    void aFileSwitchesRoutesWithoutAReload() throws Exception {
        assertThat(switched()).isEqualTo("open");
        Path file = Files.createFile(directory.resolve("down"));
        Await.until("the site closes", () -> switched().equals("503"));
        Files.delete(file);
        Await.until("the site opens", () -> switched().equals("open"));
    }

    private static String switched() {
        try {
            return get("switched", "/", "");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Test
    void logsTheSchemeThePortAndAUniqueRouteName() throws Exception {
        assertThat(get("logged", "/?q", "X-A: b\r\n")).isEqualTo("/?q");
        assertThat(get("logged", "/", "X-Forwarded-Proto: https\r\n")).isEqualTo("404");
        assertThat(get("relay", "/", "")).isEqualTo("/");

        String start = "http " + node.address("logged").getPort();
        assertThat(awaitLines("http.log", 2)).containsExactlyInAnyOrder(start + " [x-a]#2 q", start + " - -");
        assertThat(awaitLines("tcp.log", 1))
                .containsExactly("- " + node.address("relay").getPort());
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void theHostHeaderIsAlsoTheAuthorityOfHttp2(EachVersion http) throws Exception {
        assertThat(http.get(node, "/host", PROTO, "https").body()).isEqualTo("named");
    }

    /** The backend echoes the handshake record (22). Without a route, the client gets an alert (21). */
    @ParameterizedTest
    @CsvSource({"LOCAL.test, 22", "local.no.test, 21", "other.test, 21"})
    void aTlsConnectionIsRoutedByItsNameAndSource(String name, byte recordType) throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine(name, 443);
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);

        try (RawClient client = RawClient.connect(node.address("sni"))) {
            client.send(Arrays.copyOf(hello.array(), hello.position()));
            assertThat(client.readExactly(1)).containsExactly(recordType);
        }
    }

    /** The target that the backend gets, a file's content, a Location, or the status of an error. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ' ', textBlock = """
            /odd/x //x //x //x
            /oddity?q=%2f /ity?q=%2f /ity?q=%2f /ity?q=%2f
            /odd/a%2Fb//c //a/b/c //a%2Fb//c //a%2Fb//c
            /odd%3f%41%25%c3%a9|%3B /%3FA%25%C3%A9%7C; /%3f%41%25%c3%a9|%3B /%3f%41%25%c3%a9|%3B
            /odd|//x /|/x /|//x /|//x
            /%6Fdd1 /1 /%6Fdd1 /1
            //odd1 /1 //odd1 //odd1
            /x/../odd1 /1 /x/../odd1 /1
            /x%2Fy//z /x%2Fy//z /x%2Fy//z /x%2Fy//z
            /IMG/V2x /i/x /i/x /i/x
            /img../x 400 400 400
            /img%2e%2e%2fx 400 400 400
            /img/../x /img/../x 400 /img/../x
            /old/a%20b /new/a%20b /new/a%20b /new/a%20b
            /old/%61%20b /new/a%20b /old/%61%20b /new/%61%20b
            /old/a%20b| /new/a%20b%7C /new/a%20b| /new/a%20b|
            /old/c| /new/c%7C /new/c| /new/c|
            /old/a%2fb /old/a%2fb /new/a%2fb /old/a%2fb
            /go//evil.test /evil.test /evil.test /evil.test
            /to/a%2Fb?c=%2f https://b.test/a/b?c=%2f https://b.test/a%2Fb?c=%2f https://b.test/a%2Fb?c=%2f
            /to@c.test? https://b.test/@c.test https://b.test/@c.test https://b.test/@c.test
            /in//c&d?e&f /c&d?p=/c%26d$&e&f /c&d?p=//c%26d$&e&f /c&d?p=//c%26d$&e&f
            /in\\c /%5Cc?p=%5Cc$& /%5Cc?p=%5Cc$& /%5Cc?p=%5Cc$&
            /../x 400 /../x /../x
            /x%00 400 /x%00 /x%00
            /administrator 403 403 403
            /%61dmin 403 400 403
            //admin 403 400 400
            /admin/../x 400 403 400
            /a/b.txt file file file
            /x/..%2Fa/b.txt file 404 404
            /%2e%2e/secret.txt 400 404 404
            """)
    void eachFormMatchesAndRewritesItsOwnPath(String target, String decoded, String raw, String normalized)
            throws Exception {
        assertThat(List.of(get("decoded", target, ""), get("raw", target, ""), get("normalized", target, "")))
                .containsExactly(decoded, raw, normalized);
    }

    /** In an expression, a dot does not match a line feed, and {@code $} matches before a final one. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ' ', textBlock = """
            /health /health
            /health%0A 400
            /open/a%0Ab.php 400
            /open/a.php%0a 403
            /open/a%0Ab /open/a%0Ab
            /files/a%0A /public/a%0A
            /files/a;%0Ab /public/a;%0Ab
            /go/a%0A /new/a
            """)
    void aDecodedLineFeedGetsAroundNoExpression(String target, String expected) throws Exception {
        assertThat(get("lines", target, "")).isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ' ', textBlock = """
            /a%40b 401 401
            /a@b 401 401
            /a@c /a@c /a@c
            /%C3%A9 401 401
            http://admin.test/ 403 403
            http://staff.test/ 403 403
            http://inner/ 401 401
            """)
    void anotherSpellingGetsAroundNoConditionOfAnOpenRoute(String target, String normalized, String raw)
            throws Exception {
        assertThat(List.of(get("excluding", target, ""), get("excluding-raw", target, "")))
                .containsExactly(normalized, raw);
    }

    private static String get(String listener, String target, String headers) throws IOException {
        try (RawClient client = RawClient.connect(node.address(listener))) {
            WireResponse response = client.exchange("GET " + target + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
            if (response.status() >= 400) {
                return Integer.toString(response.status());
            }
            return response.status() == 200
                    ? response.text()
                    : response.fields().one("Location");
        }
    }

    private static List<String> awaitLines(String name, int count) {
        Await.until(name, () -> lines(name).size() == count);
        return lines(name);
    }

    private static List<String> lines(String name) {
        try {
            return Files.readAllLines(directory.resolve(name));
        } catch (IOException notYet) {
            return List.of();
        }
    }
}

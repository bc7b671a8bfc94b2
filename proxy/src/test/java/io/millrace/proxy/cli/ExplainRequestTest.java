package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.client.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code check --explain}, and through it the conditions of routes. */
final class ExplainRequestTest {
    private static final String FILE = """
            listeners:
              - name: web
                bind: 127.0.0.1:8080
                protocol: http
                forwarded: { trusted-proxies: [ 10.9.9.9 ] }
                rate-limit: { rate: 10/m }
                max-body: 1MiB
                routes:
                  - { name: admin, match: { host: [ a, b ], path: [ /admin/*, =/x ] }, pool: p, max-body: 2MiB, access: { allow: 10.0.0.0/8 } }
                  - { name: probe, match: { path: =/health }, pool: p, rate-limit: off }
                  - { name: write, match: { method: [ post, PUT ] }, pool: p }
                  - { name: socket, match: { headers: { Upgrade: websocket } }, pool: p }
                  - { name: both, match: { headers: { X-A: [ "1", é ], X-B: { present: false } } }, pool: p }
                  - { name: agent, match: { headers: { User-Agent: { regex: ^curl/ } } }, pool: p }
                  - { name: query, match: { query: { q: a b, debug: { present: true } } }, pool: p }
                  - { match: { path-regex: "^/v[0-9]+/", headers: { X-Token: hunter2 } }, pool: p }
              - { name: sni, bind: 127.0.0.1:8443, protocol: tls-passthrough, routes: [ { match: { host: [ a, b ] }, pool: p } ] }
            pools: [ { name: p, endpoints: [ 127.0.0.1:9 ] } ]
            """;

    @TempDir
    private Path directory;

    private final StringWriter output = new StringWriter();

    private String text = FILE;

    private int explain(String... arguments) throws IOException {
        Path file = Files.writeString(directory.resolve("lb.yaml"), text);
        List<String> all = new ArrayList<>(List.of("check", file.toString(), "--explain"));
        all.addAll(List.of(arguments));
        PrintWriter writer = new PrintWriter(output, true);
        return Commands.execute(writer, writer, all.toArray(String[]::new));
    }

    @Test
    void showsThatTheListenerDeniesAClientBehindAProxy() throws IOException {
        text = FILE.replace("    max-body: 1MiB\n", "    access: { deny: 192.0.2.0/24 }\n");
        explain("http://b:8080/health", "--client", "10.9.9.9", "-H", "X-Forwarded-For: 192.0.2.1");
        assertThat(output.toString()).endsWith("respond 403, because the listener's access list denies the client\n");
    }

    @Test
    void showsThePriorityAndThePoolsOverloadControl() throws IOException {
        text = FILE.replace("name: p,", "name: p, overload: on,")
                .replace("name: probe,", "name: probe, priority: high,");
        explain("http://a/health", "--listener", "web");
        assertThat(output.toString())
                .contains(
                        "pools with overload control 1",
                        "route priority under overload: high",
                        "pool p sheds by priority");
    }

    @Test
    void showsTheGuardsOfAnotherRouteThatCoversTheRequest() throws IOException {
        explain("http://a/ADMIN", "--listener", "web", "--client", "192.0.2.1", "--method", "PUT");

        assertThat(output.toString())
                .containsSubsequence(
                        "route     write",
                        "also      route admin (routes[0]) covers the request",
                        "policy    its access: allow 10.0.0.0/8 -> denied, 403");
    }

    @Test
    void showsTheRefusalOfAnotherRouteAndOfAPathThatClimbs() throws IOException {
        text = FILE.replace(
                "match: { path: =/health }, pool: p", "match: { path: =/health }, respond: { status: 410 }");
        explain("http://a/health/", "--listener", "web", "--method", "PUT");
        explain("http://a/v1/..;/other", "--listener", "web", "--header", "X-Token: hunter2");

        assertThat(output.toString())
                .containsSubsequence("action    respond: 410", "respond 400, because the path has ..")
                .doesNotContain("pool: p");
    }

    @Test
    void followsTheOrderTheFormTheSchemeAndTheSource() throws IOException {
        text = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:8080
                    protocol: http
                    route-order: file
                    path-form: decoded
                    forwarded: { trusted-proxies: [ 10.9.9.9 ] }
                    routes:
                      - { name: inside, match: { source: 192.0.2.0/24, scheme: https }, pool: p }
                      - { name: escaped, match: { path-prefix: /a%20, path-regex: 'b$' }, pool: p }
                      - { name: named, match: { headers: { Host: a } }, pool: p }
                pools: [ { name: p, endpoints: [ 127.0.0.1:9 ] } ]
                """;
        explain(
                "http://a/",
                "--client",
                "10.9.9.9",
                "-H",
                "X-Forwarded-For: 192.0.2.1",
                "-H",
                "X-Forwarded-Proto: https");
        explain("http://a//a%20b%0a");
        explain("http://a/", "--client", "192.0.2.1", "-H", "X-Forwarded-Proto: https");
        explain("http://a/../x");

        assertThat(output.toString()).containsSubsequence("inside (", "escaped (", "named (", "climbs above the root");
    }

    @Test
    void printsTheListenerRoutePoliciesAndAction() throws IOException {
        assertThat(explain("http://b:8080/admin/x", "--client", "10.9.9.9", "-H", "X-Forwarded-For: 192.0.2.1"))
                .isZero();

        assertThat(output.toString()).endsWith("""
                listener  web (http on 127.0.0.1:8080)
                client    192.0.2.1
                route     admin (routes[0])
                policy    listener rate-limit: 10 requests in 60s, burst 10, by source
                policy    route access: allow 10.0.0.0/8 -> denied, 403
                policy    route max-body: 2097152 bytes
                action    pool: p
                """);
    }

    @Test
    void printsAConcurrencyLimit() throws IOException {
        text = FILE.replace("rate-limit: { rate: 10/m }", "concurrency-limit: { by: { header: X-Key }, max: 2 }");

        assertThat(explain("http://a/health")).isZero();

        assertThat(output.toString()).contains("policy    listener concurrency-limit: 2 at once, by header X-Key\n");
    }

    @Test
    void showsTheConnectionLimitAndWhoIsExempt() throws IOException {
        text = FILE.replace(
                "max-body: 1MiB", "connection-limit: { max: 2, rate: 5/m, group: g, except: [ 10.0.0.1 ] }");
        explain("http://a/", "--listener", "web", "--client", "10.0.0.2");
        assertThat(output.toString()).contains("connection-limit: 2 open, 5 new in 60s, for each client of group g\n");
        explain("http://a/", "--listener", "web", "--client", "10.0.0.1");
        assertThat(output.toString()).contains("group g -> exempt");
    }

    @Test
    void leavesOutAPolicyOfTheListenerThatTheRouteSetsToOff() throws IOException {
        assertThat(explain("http://a/health")).isZero();

        assertThat(output.toString())
                .contains("route rate-limit: off", "listener max-body")
                .doesNotContain("listener rate-limit");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # listener | the route as written | the route of another reading | served
                    | LIMIT   |         | true
                    |         | LIMIT   | true
                    | BASIC   |         | true
                    | FORWARD | LIMIT   | true
                    | ACCESS  | ACCESS  | true
                    | BASIC   | BASIC   | true
            FORWARD | LIMIT   |         | true
            FORWARD |         | OFF     | true
            FORWARD | OFF     | OFF     | true
                    |         | ACCESS  | false
                    | LIMIT   | BASIC   | false
                    | ACCESS  | FORWARD | false
                    | BASIC   | DENY    | false
                    | ACCESS  | NARROW  | false
                    | BASIC   | STAFF   | false
                    | FORWARD | FORWARD | false
            FORWARD | OFF     |         | false
            FORWARD | OFF     | LIMIT   | false
            BASIC   |         | STAFF   | false
            """)
    void refusesOnlyAReadingThatWouldEscapeACheck(String listener, String chosen, String other, boolean served)
            throws IOException {
        String user = "ann:$apr1$salt$" + "a".repeat(21) + ".";
        Files.writeString(directory.resolve("users"), user);
        Files.writeString(directory.resolve("staff"), user);
        text = """
                listeners:
                  - { name: web, bind: 127.0.0.1:8080, protocol: http, %s routes: [
                      { %s name: pdf, match: { path-regex: "[.]pdf$" }, pool: p },
                      { %s name: rest, %s } ] }
                pools: [ { name: p, endpoints: [ 127.0.0.1:9 ] } ]
                """.formatted(guard(listener), guard(chosen), guard(other), "DENY".equals(other) ? "" : "pool: p");

        assertThat(explain("http://a/Order%20%2342.pdf")).as("%s", output).isZero();
        assertThat(output.toString()).contains(served ? "as that of route rest, whose" : "respond 400");
    }

    private static String guard(String name) {
        return switch (String.valueOf(name)) {
            case "LIMIT" -> "rate-limit: { rate: 1/s },";
            case "ACCESS" -> "access: { allow: 10.0.0.0/8 },";
            case "NARROW" -> "access: { allow: 10.0.0.0/24 },";
            case "BASIC" -> "auth: { basic: { users-file: users } },";
            case "STAFF" -> "auth: { basic: { users-file: staff } },";
            case "FORWARD" -> "auth: { forward: { pool: p } },";
            case "OFF" -> "auth: off,";
            case "DENY" -> "respond: { status: 403 },";
            default -> "";
        };
    }

    @ParameterizedTest
    @CsvSource({
        "http://a/x, route     admin",
        "http://c/x, action    respond 404",
        "http://c/x|-H|Host: a, route     admin",
        "http://a//admin, action    respond 400",
        "http://a/%zz, action    respond 400",
        "http://a|-X|POST, route     write",
        "http://a|-X|put, route     write",
        "http://a|-H|Upgrade: WebSocket|-H|Connection: upgrade, route     socket",
        "http://a|-H|x-a: 2|-H|x-a: é, route     both",
        "http://a|-H|x-a: 1|-H|x-b:, route     none",
        "http://a|-H|User-Agent: curl/8, route     agent",
        "http://a?debug&%71=a+b#c, route     query",
        "http://a?q=a+b, route     none",
        "http://a/v1/|-H|X-Token: hunter2, route     ~^/v[0-9]+/[x-token]",
        "https://b:8443, 'route     a,b'",
        "https://c|--listener|sni, close the connection"
    })
    void findsTheRoute(String arguments, String line) throws IOException {
        assertThat(explain(arguments.split("\\|"))).isZero();
        assertThat(output.toString()).contains(line).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource({
        "/admin, not a URL",
        "http://a:99999/, 'one of web, sni'",
        "http://a|--client|localhost, not an IP address",
        "http://a|-H|X-A, not a header"
    })
    void reportsBadOptions(String arguments, String message) throws IOException {
        assertThat(explain(arguments.split("\\|"))).isEqualTo(ExitCode.MISUSED);
        assertThat(output.toString()).contains(message);
    }
}

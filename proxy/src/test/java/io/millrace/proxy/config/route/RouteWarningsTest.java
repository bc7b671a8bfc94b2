package io.millrace.proxy.config.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Warnings of bypassed and unreachable routes. In the tables, a route is its match, then {@code >}, then its keys. */
final class RouteWarningsTest {

    private static final Pattern BYPASS =
            Pattern.compile("such as \"(?:([A-Z]+) )?([^/]*)(/[^\"]*)\" bypasses .*: routes\\[([0-9]+)]");

    private static String file(String routes) {
        return Stream.of(routes.split(" & ", -1))
                .map(route -> route.replace("DENY", "respond: { status: 403 }")
                        .replace("AUTH", "pool: p, auth: { forward: { pool: q } }")
                        .replace("ALLOW", "access: { allow: 10.0.0.0/8 }")
                        .split(">", 2))
                .map(parts -> "    - { match: { " + parts[0] + " }, " + parts[1] + " }\n")
                .collect(Collectors.joining("", """
                        pools: [ { name: p, endpoints: a:1 }, { name: q, endpoints: b:1 } ]
                        listeners:
                          name: l
                          bind: 80
                          protocol: http
                          routes:
                        """, ""));
    }

    @Test
    void nameTheRequestTheOtherRouteAndTheRemedy() {
        assertThat(Samples.warnings(file("path: /api/secret > DENY & host: b.test > pool: p")))
                .containsExactly(
                        "t.yaml:7:7: listeners.routes[0]: a request such as \"b.test/api/secret\" bypasses this"
                                + " route's respond: routes[1] on line 8 takes it, because the most specific host wins, whatever"
                                + " the path; protect that route too, or add a route for the requests that match both");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /admin > AUTH & host: b.test > pool: p                            : "b.test/admin" bypasses this route's auth
            path: =/a > pool: p, ALLOW & host: '*.test' > split: [ { pool: p } ]    : "*.test/a" bypasses this route's access
            host: '*.test', path: /a/b > DENY & host: b.c.test, path: /a > static: . : "b.c.test/a/b"
            path: /login > pool: p, rate-limit: { rate: 1/s } & host: b > pool: p   : route's rate-limit
            path: /a > pool: p, concurrency-limit: { max: 1 } & host: b > pool: p, rate-limit: { rate: 9/s }   : route's concurrency-limit
            path: /a > DENY & host: b > pool: p & host: b, path: =/a > DENY         : "b/a/x"
            path: /a > DENY & host: b > pool: p, access: { deny: 192.0.2.1 }        : "b/a"
            path: /admin > AUTH & path-regex: '\\.(php|cgi)$' > pool: p              : "/admin/x.php"
            path: /admin > AUTH & path-regex: '(?i)^/.+\\.png$' > pool: p            : wins over a path prefix
            path-regex: '\\.php$' > pool: p & path-regex: '^/up/.*\\.php$' > DENY     : "/up/x.php"
            path-regex: '(^|/)\\.git' > DENY & host: b, path: /app > pool: p         : "b/app/.git"
            path-regex: '^/v[0-9]{2}/\\d+' > DENY & host: b > pool: p                : "b/v00/1"
            method: DELETE > DENY & path: /api > pool: p                            : "DELETE /api"
            headers: { User-Agent: { regex: bot } } > DENY & path: /api > pool: p   : the longest path wins
            path: /a, query: { b: c } > pool: p & path: /a, method: PUT > AUTH      : it comes first
            path: / > pool: p & > pool: q                                           : routes[1]: this route can never match
            path: /a > pool: p & path: /%61 > pool: q                               : never match: routes[0] on line 7
            path-regex: ^/api > pool: p & path: /api/v2 > pool: q                   : never match
            path-regex: '^/api(/.*)?$' > pool: p & path: /api > pool: q             : never match
            path-regex: ^/api/ > pool: p & path-regex: '^/api/v2/.+' > pool: q      : never match
            path-regex: '.*' > pool: p & path-regex: '\\.png$' > pool: q             : never match
            method: [ GET, PUT ] > pool: p & method: GET, query: { a: b } > pool: q : never match
            method: GET > pool: p & method: PUT > pool: p & method: [ GET, PUT ] > pool: q : routes[2]: this route can never
            headers: { A: { present: true } } > pool: p & headers: { a: b } > pool: q : never match
            query: { a: [ v1, v2, v3 ] } > pool: p & query: { a: [ v1, v2 ] } > pool: q : never match
            path-regex: ^api/ > pool: p                                             : begins with /
            path-regex: '^/a\\?b=' > pool: p                                         : no query
            path-regex: '~ \\.php$' > pool: p                                        : or space
            """)
    void areGivenOnce(String routes, String message) {
        assertThat(Samples.warnings(file(routes))).singleElement().asString().contains(message);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /admin > AUTH & > pool: p
            path: /admin > AUTH & path: /admin/login > pool: p & path: /admin, method: OPTIONS > pool: p
            path: /admin > AUTH & path-regex: '^/admin/.*\\.css$' > pool: p & path-regex: '^/v[0-9]+/' > pool: p
            > DENY & host: a > pool: p & path: /b > pool: p & path-regex: '\\.png$' > pool: p & method: GET > pool: p
            > AUTH & path-regex: '\\.pdf$' > pool: p & host: b > pool: p
            path: /admin > AUTH & host: b > pool: q & host: c > static: .
            path: /admin > DENY & host: b > redirect: { host: c } & host: d > respond: {}
            path: /metrics > DENY & host: b > pool: p, ALLOW & host: c > AUTH
            path: /a > DENY & host: b > pool: p & host: b, path: /a > DENY
            path: /a > DENY & host: b > pool: p & host: b, path: /a > pool: p
            path: /a > DENY & host: b, path: /ab > pool: p
            host: a, path: /x > DENY & host: b > pool: p & > pool: p
            host: '*.test', path: /x > DENY & host: test > pool: p
            path: /a > pool: p, rate-limit: { rate: 1/s } & host: b > pool: p, rate-limit: { rate: 9/s }
            method: POST > AUTH & path: /login > pool: p, auth: off & path: =/hook > pool: p
            method: POST > DENY & path: /a, method: GET > pool: p
            headers: { A: { present: false } } > DENY & path: /a, headers: { A: b } > pool: p
            path-regex: '^/index\\.php(/|$)' > pool: p & path-regex: '\\.php$' > DENY
            path-regex: '^/\\.well-known/' > pool: p & path-regex: '/\\.' > DENY & > pool: p
            path-regex: '\\.php$' > pool: p & path-regex: '/\\.ht' > DENY & > static: .
            path-regex: '^/api/[^.]*$' > pool: p & path: /api/v2 > pool: q & path-regex: '^/api/v[0-9]/' > pool: q
            path-regex: '^/ab' > pool: p & path-regex: '^/ab?c' > pool: q & path-regex: '^/ab|^/c' > pool: q
            path-regex: ^/a > pool: p & path-regex: ^/a, method: GET > pool: q & path: [ /a, /b ] > pool: q
            path-regex: [ '^/a(\\?.*)?$' ] > pool: p & path-regex: '^/[^ ]+x' > pool: q & path-regex: '^/b ?c' > pool: q
            method: GET, query: { a: b } > pool: q & method: [ GET, PUT ] > pool: p & > pool: p
            """)
    void areNotGivenForOrdinaryRoutes(String routes) {
        assertThat(Samples.warnings(file(routes))).isEmpty();
    }

    @Test
    void examineThousandsOfHostsAndPaths() {
        String hosts = IntStream.range(0, 1000).mapToObj(i -> "h" + i).collect(Collectors.joining(", "));
        String paths = IntStream.range(0, 1000).mapToObj(i -> "/p" + i).collect(Collectors.joining(", "));
        String routes = "host: [ %s ] > pool: q & host: own, path: [ %s ] > AUTH & path: /a > AUTH & host: z > pool: p";

        assertThat(Samples.warnings(file(routes.formatted(hosts, paths))))
                .singleElement()
                .asString()
                .contains("\"z/a\"");
    }

    /** A route is reported as unreachable only if no request reaches it, and a reported request does go elsewhere. */
    @Test
    void agreeWithTheRouteTable() {
        List<String> seen = new ArrayList<>();
        for (int seed = 0; seed < 150; seed++) {
            String file = file(randomRoutes(new Random(seed)));
            if (!(ConfigReader.read("t.yaml", file) instanceof ConfigReader.Valid valid)
                    || valid.warnings().isEmpty()) {
                continue;
            }
            ListenerConfig listener = valid.config().listeners().get(0);
            RouteTable<Integer> table = RouteTables.of(listener, FilePresence.BLOCKING, listener.routes()::indexOf);
            for (ConfigProblem warning : valid.warnings()) {
                Matcher bypass = BYPASS.matcher(warning.message());
                if (bypass.find()) {
                    String request = (bypass.group(1) == null ? "PATCH" : bypass.group(1)) + " " + bypass.group(3);
                    String host = bypass.group(2).isEmpty()
                            ? "other"
                            : bypass.group(2).replace("*", "other");
                    assertThat(table.match(new RouteRequest().set(RequestHeads.of(request, host))))
                            .as("seed %d: %s%n%s", seed, warning, file)
                            .isEqualTo(Integer.valueOf(bypass.group(4)));
                    seen.add("bypass");
                } else {
                    assertThat(reached(table))
                            .as("seed %d: %s%n%s", seed, warning, file)
                            .doesNotContain(warning.line() - 7);
                    seen.add("unreachable");
                }
            }
        }
        assertThat(seen).contains("bypass", "unreachable");
    }

    private static String randomRoutes(Random random) {
        return IntStream.range(0, 5)
                .mapToObj(i -> pick(random, "", "", "host: a.test, ", "host: '*.test', ")
                        + pick(random, "", "", "method: GET, ", "method: [ GET, PUT ], ", "method: PUT, ")
                        + pick(
                                random,
                                "",
                                "path: /",
                                "path: /a",
                                "path: /a/b",
                                "path: =/a",
                                "path: [ /a/b, /c ]",
                                "path-regex: ^/a",
                                "path-regex: ^/a/b",
                                "path-regex: 'z$'",
                                "path-regex: ^/")
                        + pick(random, " > pool: p", " > pool: p", " > DENY"))
                .collect(Collectors.joining(" & "));
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static Set<Integer> reached(RouteTable<Integer> table) {
        Set<Integer> routes = new HashSet<>();
        for (String host : List.of("a.test", "b.test", "other")) {
            for (String method : List.of("GET", "PUT", "PATCH")) {
                for (String path : List.of("/", "/a", "/ax", "/a/x", "/a/b", "/a/bx", "/a/b/x", "/a/z", "/c", "/z")) {
                    routes.add(table.match(new RouteRequest().set(RequestHeads.of(method + " " + path, host))));
                }
            }
        }
        return routes;
    }
}

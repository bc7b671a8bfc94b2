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
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Warnings of unreachable routes. In the tables, a route is its match, then {@code >}, then its keys. */
final class RouteWarningsTest {

    private static String file(String routes) {
        return Stream.of(routes.split(" & ", -1))
                .map(route -> route.replace("DENY", "respond: { status: 403 }")
                        .replace("AUTH", "pool: p, auth: { forward: { pool: q } }")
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
    void nameTheOtherRouteAndWhyItWins() {
        assertThat(Samples.warnings(file("path: /api/v2 > pool: q & path-regex: ^/api > pool: p")))
                .containsExactly(
                        "t.yaml:7:7: listeners.routes[0]: this route can never match: routes[1] on line 8 takes"
                                + " its requests, because a path-regex wins over a path prefix");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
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
            path: /admin > AUTH & host: b.test > pool: p & path-regex: '[.]pdf$' > pool: p & > pool: p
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
        String routes =
                "host: [ %s ] > pool: q & host: own, path: [ %s ] > AUTH & path: /a > AUTH & path: /%%61 > pool: p";

        assertThat(Samples.warnings(file(routes.formatted(hosts, paths))))
                .singleElement()
                .asString()
                .contains("routes[3]: this route can never match");
    }

    /** A route is reported as unreachable only if no request reaches it. */
    @Test
    void agreeWithTheRouteTable() {
        int warnings = 0;
        for (int seed = 0; seed < 150; seed++) {
            String file = file(randomRoutes(new Random(seed)));
            if (!(ConfigReader.read("t.yaml", file) instanceof ConfigReader.Valid valid)
                    || valid.warnings().isEmpty()) {
                continue;
            }
            ListenerConfig listener = valid.config().listeners().get(0);
            RouteTable<Integer> table = RouteTables.of(listener, FilePresence.BLOCKING, listener.routes()::indexOf);
            for (ConfigProblem warning : valid.warnings()) {
                assertThat(reached(table))
                        .as("seed %d: %s%n%s", seed, warning, file)
                        .doesNotContain(warning.line() - 7);
                warnings++;
            }
        }
        assertThat(warnings).isPositive();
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

package io.millrace.proxy.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.route.OtherReadings;
import io.millrace.proxy.traffic.route.OwnPath;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.util.introspection.FieldSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A route table that was reached by edits routes and protects exactly as a new one does. */
@NullMarked
@Tag("config")
final class EditedRouteTableTest {
    private static final int ROUNDS = 30;
    private static final int STEPS = 25;
    private static final OwnPath INDEX = new OwnPath(OwnPath.Kind.INDEX, "/y");

    private final Random random = new Random(7);

    private record Outcome(@Nullable String route, @Nullable OtherReadings<String> others, boolean guardsIndex) {
        static Outcome of(RouteTable<String> table, RouteRequest request) {
            OtherReadings<String> others = table.otherReadingsOrNull(request, table.route(request));
            boolean refused = others != null && others.refused();
            return new Outcome(table.match(request), others, !refused && table.isGuarded(INDEX, request));
        }
    }

    @ParameterizedTest
    @CsvSource({"file, false", "file, true", "specific, false", "specific, true"})
    @SuppressWarnings("ReferenceEquality") // It counts the objects that were kept.
    void equalsANewOne(String order, boolean listenerAuth) {
        ListenerConfig all = listener(order, listenerAuth);
        int edits = 0;
        int refusals = 0;
        int covers = 0;
        for (int round = 0; round < ROUNDS; round++) {
            CompiledRoutes<String> compiled = new CompiledRoutes<>(FilePresence.BLOCKING);
            // So few that a table often gets its first guard, alias or scheme, and loses its last.
            List<RouteConfig> candidates = random.ints(12, 0, all.routes().size())
                    .mapToObj(all.routes()::get)
                    .toList();
            List<RouteConfig> routes = new ArrayList<>();
            Object wildcards = new Object();
            for (int step = 0; step < STEPS; step++) {
                change(routes, candidates);
                ListenerConfig listener = all.with(routes, null);
                RouteTable<String> edited = compiled.update(
                        listener, Pools.none(1, 1), CompiledRoutes.Reuse.CURRENT, (route, _) -> route.label());
                RouteTable<String> fresh = RouteTables.of(listener, FilePresence.BLOCKING, RouteConfig::label);
                for (int i = 0; i < 40; i++) {
                    String text = request();
                    RouteRequest request = parse(text, listener);
                    Outcome expected = Outcome.of(fresh, request);
                    assertThat(Outcome.of(edited, request))
                            .as("round %d, step %d: %s", round, step, text)
                            .isEqualTo(expected);
                    OtherReadings<String> others = expected.others();
                    refusals += others != null && others.refused() ? 1 : 0;
                    covers += others != null && !others.guards().isEmpty() ? 1 : 0;
                }
                // Only an edit shares them with the last table.
                Object before = wildcards;
                wildcards = FieldSupport.extraction().fieldValue("hosts.suffixes", Object.class, edited);
                edits += wildcards == before ? 1 : 0;
            }
        }
        assertThat(edits).isGreaterThan(ROUNDS * STEPS / 4);
        assertThat(refusals).isGreaterThan(100);
        assertThat(covers).isGreaterThan(100);
    }

    /** Adds, removes or moves a few routes. */
    private void change(List<RouteConfig> routes, List<RouteConfig> candidates) {
        do {
            RouteConfig route = candidates.get(random.nextInt(candidates.size()));
            if (!routes.remove(route) || random.nextInt(3) == 0) {
                routes.add(random.nextInt(routes.size() + 1), route);
            }
        } while (random.nextInt(4) == 0);
    }

    private ListenerConfig listener(String order, boolean auth) {
        String text = """
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, route-order: %s, routes: %s %s } ]
                pools: [ { name: p, endpoints: [ 127.0.0.1:1 ] }, { name: q, endpoints: [ 127.0.0.1:2 ] } ]
                """.formatted(
                        order,
                        IntStream.range(0, 150).mapToObj(i -> route(i, auth)).toList(),
                        auth ? ", auth: { forward: { pool: q } }" : "");
        return TestNode.config(1, text).listeners().getFirst();
    }

    /** The method of its own keeps a route from being refused as a duplicate. */
    private String route(int number, boolean listenerAuth) {
        String host = random.nextInt(6) == 0
                ? pick("", "host: '*.test',", "host: '[::1]',", "host: [ a.test, '*.test' ],")
                : pick("host: a.test,", "host: A.test.,", "host: b.test,", "host: [ a.test, b.test ],", "host: other,");
        return "{ name: r%d, match: { %s %s, method: [ %s, M%c%c ] %s }, %s %s }"
                .formatted(
                        number,
                        host,
                        pick("path: /", "path: /", "path: /x", "path: /x/y", "path: /a%40b", "path-regex: 'y$'"),
                        pick("GET", "GET", "GET, HEAD, POST"),
                        'A' + number / 26,
                        'A' + number % 26,
                        random.nextInt(4) == 0
                                ? pick(", scheme: http", ", not: { path: /a%40b/y }", ", not: { path: /x/y/z }")
                                : "",
                        pick("pool: p", "pool: p", "pool: p", "pool: q"),
                        random.nextInt(3) == 0
                                ? pick(
                                        ", access: { deny: [ 10.0.0.0/8 ] }",
                                        ", access: { allow: [ 10.0.0.0/8 ] }",
                                        ", rate-limit: { rate: 1/s }",
                                        listenerAuth ? ", auth: off" : ", auth: { forward: { pool: q } }")
                                : "");
    }

    private String request() {
        return "%s %s HTTP/1.1\r\nHost: %s\r\n\r\n"
                .formatted(
                        pick("GET", "GET", "HEAD", "POST"),
                        pick("/", "/x", "/X", "//x", "/x/y", "/x/Y/z", "/x;y", "/a%40b", "/a@b", "/a@b/y", "/x/..;/y"),
                        pick("a.test", "a.test", "A.TEST.", "b.test", "c.test", "other", "[0::1]", "127.1"));
    }

    private static RouteRequest parse(String request, ListenerConfig listener) {
        byte[] text = request.getBytes(US_ASCII);
        RequestHead head = new RequestHead(RouteTables.headRules(listener));
        System.arraycopy(text, 0, head.room(text.length), 0, text.length);
        head.fed(text.length);
        head.advance();
        return new RouteRequest().set(head);
    }

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }
}

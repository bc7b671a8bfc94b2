package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.route.OtherReadings;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Seeded files with {@code route-order: file}, against a model that asks one route after the other. */
final class FileOrderPropertyTest {
    private static final int FIRST_ROUTE_LINE = 8;

    /** Each target as it is sent, normalized and decoded. */
    private static final List<String> TARGETS = List.of(
            "/ / /",
            "/a /a /a",
            "/A /A /A",
            "/ab /ab /ab",
            "/a/ /a/ /a/",
            "/a/b.css /a/b.css /a/b.css",
            "/c.CSS /c.CSS /c.CSS",
            "/%61/b /a/b /a/b",
            "//a //a /a",
            "/c/../a /a /a",
            "/a/../c /c /c",
            "/a%2fb /a%2Fb /a/b",
            "/c%2Ecss /c.css /c.css");

    private record Sent(String host, String path, String method, String header, boolean https, int network) {}

    private record Key(String yaml, Predicate<Sent> holds) {}

    /** The alternatives for each key. */
    private static final List<List<Key>> KEYS = List.of(
            List.of(
                    new Key("host: a.test", sent -> sent.host.equals("a.test")),
                    new Key("host: '*.test'", sent -> sent.host.endsWith(".test")),
                    new Key("host: [ b, '*.a.test' ]", sent -> sent.host.equals("b") || sent.host.endsWith(".a.test"))),
            List.of(new Key("host-regex: [ '^w', 'b$' ]", sent -> sent.host.matches("w.*|.*b"))),
            List.of(
                    new Key("path: /", sent -> true),
                    new Key("path: /a/*", sent -> sent.path.matches("/a(/.*)?")),
                    new Key("path: [ =/a, /a/b ]", sent -> sent.path.matches("/a|/a/b(/.*)?")),
                    new Key("path-prefix: /a", sent -> sent.path.startsWith("/a")),
                    new Key("path-prefix: [ /a/, /c ]", sent -> sent.path.matches("(/a/|/c).*")),
                    new Key("path-suffix: .css", sent -> sent.path.endsWith(".css")),
                    new Key("path-prefix: /a, path-regex: b", sent -> sent.path.matches("/a.*b.*")),
                    new Key("path: /a, ignore-case: true", sent -> sent.path.matches("(?i)/a(/.*)?")),
                    new Key(
                            "path-suffix: ss, path-regex: ^/C, ignore-case: true",
                            sent -> sent.path.matches("(?i)/c.*ss"))),
            List.of(new Key("method: GET", sent -> sent.method.equals("GET"))),
            List.of(
                    new Key("headers: { X: one }", sent -> sent.header.equals("one")),
                    new Key("headers: { X: { prefix: one } }", sent -> sent.header.startsWith("one")),
                    new Key("headers: { X: { suffix: [ ne, o ] } }", sent -> sent.header.matches(".*(ne|o)")),
                    new Key(
                            "headers: { X: { contains: NE, ignore-case: true } }",
                            sent -> sent.header.matches("(?i).*ne.*")),
                    new Key("headers: { X: { equals: two, items: true } }", sent -> sent.header.equals("one , two"))),
            List.of(new Key("scheme: https", Sent::https), new Key("scheme: http", sent -> !sent.https)),
            List.of(new Key("source: 10.0.0.0/8", sent -> sent.network == 10)));

    private static Key randomMatch(Random random, boolean mayExclude) {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < KEYS.size(); i++) {
            if (random.nextInt(i == 0 || i == 2 ? 2 : 6) == 0) {
                keys.add(pick(random, KEYS.get(i)));
            }
        }
        if (keys.isEmpty() && !mayExclude) {
            keys.add(pick(random, pick(random, KEYS)));
        }
        if (mayExclude && random.nextInt(4) == 0) {
            Key one = randomMatch(random, false);
            Key other = randomMatch(random, false);
            keys.add(new Key(
                    "not: [ " + one.yaml + ", " + other.yaml + " ]",
                    one.holds.or(other.holds).negate()));
        }
        return new Key(
                keys.stream().map(Key::yaml).collect(Collectors.joining(", ", "{ ", " }")),
                sent -> keys.stream().allMatch(key -> key.holds.test(sent)));
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Every third route denies its requests. */
    private static String file(PathForm form, List<String> matches) {
        StringBuilder file = new StringBuilder("""
                listeners:
                  name: l
                  bind: 80
                  protocol: http
                  route-order: file
                  path-form: %s
                  routes:
                """.formatted(form.name().toLowerCase(Locale.ROOT)));
        for (int i = 0; i < matches.size(); i++) {
            file.append(
                    "    - { match: %s, respond: { status: %d } }\n".formatted(matches.get(i), denies(i) ? 403 : 200));
        }
        return file.toString();
    }

    private static boolean denies(int route) {
        return route % 3 == 0;
    }

    private static RouteTable<Integer> table(ConfigReader.Valid valid) {
        ListenerConfig listener = valid.config().listeners().get(0);
        return RouteTables.of(listener, FilePresence.BLOCKING, listener.routes()::indexOf);
    }

    private static RouteRequest request(Sent sent, String target) {
        RouteRequest request = new RouteRequest() {
            @Override
            public byte[] source() {
                return new byte[] {(byte) sent.network, 0, 0, 1};
            }

            @Override
            public boolean https() {
                return sent.https;
            }
        };
        String authority = sent.host.toUpperCase(Locale.ROOT) + ".:80";
        return request.set(RequestHeads.of(sent.method + " " + target, authority, "X: " + sent.header));
    }

    private static Integer first(List<Key> routes, Sent sent, String path) {
        Sent withPath = new Sent(sent.host, path, sent.method, sent.header, sent.https, sent.network);
        for (int route = 0; route < routes.size(); route++) {
            if (routes.get(route).holds.test(withPath)) {
                return route;
            }
        }
        return null;
    }

    @ParameterizedTest
    @EnumSource(PathForm.class)
    void theFirstMatchWinsAndNoReadingEscapesADenial(PathForm form) {
        int warnings = 0;
        int refusals = 0;
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(31L * seed + form.name().length());
            List<Key> routes = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                routes.add(randomMatch(random, true));
            }
            String file = file(form, routes.stream().map(Key::yaml).toList());
            ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", file);
            RouteTable<Integer> table = table(valid);
            Set<Integer> reached = new HashSet<>();
            for (int i = 0; i < 60; i++) {
                List<String> forms = List.of(pick(random, TARGETS).split(" ", -1));
                Sent sent = new Sent(
                        pick(random, List.of("a.test", "w.a.test", "b.test", "b", "other")),
                        forms.get(0),
                        pick(random, List.of("GET", "PUT")),
                        pick(random, List.of("one", "ONE", "one , two", "\"a,two,b\"")),
                        random.nextBoolean(),
                        10 + random.nextInt(2));
                Integer expected =
                        first(routes, sent, forms.get(form == PathForm.RAW ? 0 : form == PathForm.DECODED ? 2 : 1));
                RouteRequest request = request(sent, sent.path);

                assertThat(table.match(request))
                        .as("seed %d, %s%n%s", seed, sent, file)
                        .isEqualTo(expected);
                reached.add(expected);
                OtherReadings<Integer> readings = table.otherReadingsOrNull(request, table.route(request));
                Integer decoded = first(routes, sent, forms.get(2));
                if (decoded != null && denies(decoded) && (expected == null || !denies(expected))) {
                    assertThat(readings != null && readings.refused())
                            .as("seed %d, %s%n%s", seed, sent, file)
                            .isTrue();
                    refusals++;
                }
                if (forms.stream().distinct().count() == 1) {
                    assertThat(readings).as("seed %d, %s%n%s", seed, sent, file).isNull();
                }
            }
            for (ConfigProblem warning : valid.warnings()) {
                assertThat(reached)
                        .as("seed %d, %s%n%s", seed, warning, file)
                        .doesNotContain(warning.line() - FIRST_ROUTE_LINE);
                warnings++;
            }
        }
        assertThat(warnings).isPositive();
        assertThat(refusals > 0).isEqualTo(form != PathForm.DECODED);
    }

    @Test
    void matchingAllocatesNothing() {
        String others =
                "{ host: '*.test', path: /a, path-suffix: c, not: { method: PUT }, headers: { X: { contains: n } } }";
        RouteTable<Integer> table = table((ConfigReader.Valid)
                ConfigReader.read("t.yaml", file(PathForm.DECODED, List.of("{ path-prefix: /b }", others))));
        RequestHead head = RequestHeads.of("GET /x/..//a%2Fc", "a.test", "X: one");
        RouteRequest request = new RouteRequest();
        assertThat(table.match(request.set(head))).isEqualTo(1);

        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 10_000; i++) {
            table.match(request.set(head));
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10_000);
    }
}

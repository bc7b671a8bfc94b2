package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import io.millrace.proxy.testing.RequestHeads;
import java.net.URLDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No spelling of a host or path leads around a guarded route. */
final class AmbiguityTest {
    private static final String REFUSED = "400";
    private final RouteTable<String> site = new RouteTable<>(List.of(
            guarded(null, "/admin", "admin"),
            new Route<>(null, "/admin/open", "open"),
            guarded(null, "=/x/secret", "secret"),
            guarded(null, "/a%40b", "escaped"),
            guarded(null, "/c:d", "unescaped"),
            guarded(null, "/caf%C3%A9", "accent"),
            new Route<>(
                    null, null, Pattern.compile("\\.php$"), null, null, 0, true, Set.of("php"), Set.of(), null, "php"),
            guarded("inner.test", null, "inner"),
            guarded("127.0.0.1", null, "v4"),
            guarded("[::1]", null, "v6"),
            new Route<>(null, "/api", "api"),
            new Route<>(null, null, "rest")));

    private static Route<String> guarded(String host, String path, String target) {
        return new Route<>(host, path, null, null, null, 0, true, Set.of(target), Set.of(), null, target);
    }

    private static Route<String> rateLimited(String path, String target) {
        return new Route<>(null, path, null, null, null, 0, true, Set.of(), Set.of(), null, target);
    }

    static String outcome(RouteTable<String> table, String host, String path) {
        RouteRequest request = new RouteRequest().set(RequestHeads.of("GET " + path, host));
        OtherReadings<String> readings = table.otherReadingsOrNull(request, table.route(request));
        if (readings == null) {
            return table.match(request);
        }
        return readings.refused() ? REFUSED : table.match(request) + " and " + String.join(" and ", readings.targets());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "//admin",
                "/admin;x",
                "/x/..;/admin",
                "/admin%2Fx",
                "/%2fadmin",
                "/x%2F..%2Fadmin",
                "/x\\..\\admin",
                "/admin\\x",
                "/admin%5cx",
                "/;/admin",
                "/admin/../api",
                "/admin/..%2Fx/secret",
                "/admin/%2e%2e/api",
                "/api//../admin",
                "/admin/open/..;/x",
                "/admin/open/..%2Fx",
                "/%2561dmin",
                "/admin%3Bx",
                "/admin%3F",
                "/admin%00",
                "//host/admin",
                "/x//secret",
                "/x/secret/.",
                "/x/secret;a",
                "/a@b",
                "/c%3Ad",
                "/i.php;x",
                "/i.php%3F.css",
                "/admin/%6fpen",
                "http://a//admin"
            })
    void refusesPathsThatABackendMayReadAsAnotherRoute(String path) {
        assertThat(outcome(site, "a", path)).isEqualTo(REFUSED);
    }

    @ParameterizedTest
    @CsvSource({
        "/%61dmin, admin",
        "/admi%6e, admin",
        "/admin/a%2Fb;c//d, admin",
        "/admin/x/../y, admin",
        "/a%40b/c, escaped",
        "/c:d, unescaped",
        "/caf%c3%a9/a%20b, accent",
        "/i.%70hp, php",
        "/api/group%2Fproject;v=1, api",
        "/api/admin%2Fx, api",
        "/api/https%3A%2F%2Fa.test%2Fb%2F..%2Fc%3Fd%3D%252F;e//f, api",
        "/x/../admin, admin and rest",
        "/x/%2e%2e/admin, admin and rest",
        "/Order%20%2342.php, php and rest",
        "//api, rest",
        "/api;x, rest",
        "/administrator;x, rest",
        "/?next=//admin/../%2F, rest",
        "/.well-known/x, rest"
    })
    void routesOtherPathsAsUsual(String path, String target) {
        assertThat(outcome(site, "a", path)).isEqualTo(target);
    }

    @ParameterizedTest
    @CsvSource({
        "INNER.test.:80, inner",
        "inner.test.., 400",
        ".inner.test, 400",
        "inner.test;x, 400",
        "127.0.0.1, v4",
        "127.1, 400",
        "127.9, 400",
        "[0:0:0:0:0:0:0:1], 400",
        "0x7f000001, 400",
        "127.0.0.01, 400",
        "[::1]:80, v6",
        "[0:0::0001], 400",
        "[::0.0.0.1], 400",
        "[::2], rest",
        "10.0.0.1, rest",
        "my_host1, rest",
        "'', rest"
    })
    void treatsSpellingsOfAHostAlike(String host, String outcome) {
        assertThat(outcome(site, host, "/")).isEqualTo(outcome);
    }

    @Test
    void refusesNothingWhereNoRouteIsGuarded() {
        RouteTable<String> table = new RouteTable<>(List.of(
                guarded("inner.test", "/admin", "inner"),
                new Route<>(null, "/admin", "admin"),
                new Route<>(null, null, "rest")));

        assertThat(outcome(table, "a", "//admin")).isEqualTo("rest");
        assertThat(outcome(table, "a", "/%" + "25".repeat(4000))).isEqualTo("rest");
    }

    @ParameterizedTest
    @CsvSource({
        "//api, rest and api",
        "/api/..%2Fx, api and rest",
        "/api/..%2Fadmin, 400",
        "/x@y, rest and alias",
        "/p/q, 400"
    })
    void namesTheRoutesWhoseRateLimitsAReadingWouldEscape(String path, String outcome) {
        RouteTable<String> table = new RouteTable<>(List.of(
                rateLimited("/api", "api"),
                rateLimited("/x%40y", "alias"),
                guarded(null, "/admin", "admin"),
                rateLimited("/p%5Cq", "first alias"),
                guarded(null, "/p%2Fq", "equal alias"),
                new Route<>(null, null, "rest")));

        assertThat(outcome(table, "a", path)).isEqualTo(outcome);
    }

    @Test
    void anAliasDoesNotHideTheRouteThatHasItsPath() {
        RouteTable<String> table = new RouteTable<>(List.of(
                rateLimited("/a%40b/c", "alias"), guarded(null, "/a@b", "real"), new Route<>(null, null, "rest")));

        assertThat(outcome(table, "a", "/x%2F..%2Fa@b/c")).isEqualTo(REFUSED);
    }

    @Test
    void refusesAReadingThatLeavesAGuardedRouteForNone() {
        assertThat(outcome(new RouteTable<>(List.of(rateLimited("/api", "api"))), "a", "/api/..%2Finternal"))
                .isEqualTo(REFUSED);
    }

    @Test
    void refusesAPathWithTooManyReadings() {
        assertThat(outcome(site, "a", "/%" + "25".repeat(4000))).isEqualTo(REFUSED);
    }

    /** The model is a backend that applies a random selection of clean-up steps in a random order. */
    @Test
    void noBackendSeesAGuardedPathInARequestThatTookAnotherRoute() {
        List<String> pieces = List.of(
                "/", "/", "/", "/", "admin", "/admin", "/admin", "%61dmin", "open", "/open", "x", "/..", "..", ".",
                "%2e%2E", ";", ";x", "%3b", "%2F", "%2f", "\\", "%5C");
        List<UnaryOperator<String>> steps = new ArrayList<>(List.of(
                AmbiguityTest::decoded,
                AmbiguityTest::withoutDotSegments,
                path -> path.replace('\\', '/'),
                path -> path.replaceAll("/+", "/"),
                path -> path.replaceAll(";[^/]*", "")));
        RouteTable<String> table = new RouteTable<>(List.of(
                guarded(null, "/admin", "admin"),
                new Route<>(null, "/admin/open", "open"),
                new Route<>(null, null, "rest")));
        Random random = new Random(23);
        int served = 0;
        int refused = 0;
        for (int round = 0; round < 2000; round++) {
            StringBuilder path = new StringBuilder("/");
            random.ints(1 + random.nextInt(7), 0, pieces.size()).forEach(i -> path.append(pieces.get(i)));
            String outcome = outcome(table, "a", path.toString());
            if (outcome.equals(REFUSED)) {
                assertThat(path.toString()).contains("dmin");
                refused++;
                continue;
            }
            served++;
            for (int backend = 0; backend < 10 && !outcome.startsWith("admin"); backend++) {
                Collections.shuffle(steps, random);
                String seen = path.toString();
                for (UnaryOperator<String> step : steps.subList(0, random.nextInt(steps.size() + 1))) {
                    seen = step.apply(seen);
                }
                boolean guarded = (seen + "/").startsWith("/admin/") && !(seen + "/").startsWith("/admin/open/");
                assertThat(guarded).as("%s read as %s", path, seen).isFalse();
            }
        }
        assertThat(served).isGreaterThan(500);
        assertThat(refused).isGreaterThan(200);
    }

    @ParameterizedTest
    @CsvSource({"/a/b.c, true", "/%61, false", "/a;, false", "/a\\, false", "//a, false", "/., false"})
    void onlyAPathWithOneReadingSkipsTheCheck(String path, boolean plain) {
        assertThat(PathReadings.isPlain(path.getBytes(US_ASCII), 0, path.length()))
                .isEqualTo(plain);
    }

    @Test
    void refusesAPathWhoseReadingsAreTooLongTogether() {
        String path = "/%" + "25".repeat(20);

        assertThat(outcome(site, "a", path)).isEqualTo("rest");
        assertThat(outcome(site, "a", path + "x".repeat(10_000))).isEqualTo(REFUSED);
    }

    private static String decoded(String path) {
        return URLDecoder.decode(path, US_ASCII);
    }

    private static String withoutDotSegments(String path) {
        Deque<String> kept = new ArrayDeque<>();
        for (String segment : path.substring(1).split("/", -1)) {
            if (segment.equals("..")) {
                kept.pollLast();
            } else if (!segment.equals(".")) {
                kept.addLast(segment);
            }
        }
        return "/" + String.join("/", kept);
    }
}

package io.millrace.proxy.traffic.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RequestHeads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The guards of random routes, against a model that compares every route with every request. */
final class GuardCoverPropertyTest {
    private static final int REGEX = 8;
    private static final int EXACT = 9;

    /** {@code weight} is its place in the default order, and {@code meant} has the paths that it stands for. */
    private record PathKey(String yaml, int weight, Pattern meant) {
        PathKey(String yaml, int weight, String meant) {
            this(yaml, weight, Pattern.compile(meant));
        }

        boolean has(String path) {
            return meant.matcher(path).matches();
        }

        boolean hasLoosely(String path) {
            String lower = path.replace('A', 'a').replace('B', 'b');
            return has(lower) || has(lower.replaceFirst("(?<=.)/$", ""));
        }
    }

    private static final PathKey WILDCARD = new PathKey("path: '/a*'", 0, "/a.*");
    private static final List<PathKey> KEYS = List.of(
            new PathKey("", 0, ".*"),
            new PathKey("path: /a", 1, "/a(/.*)?"),
            new PathKey("path: /a/b", 2, "/a/b(/.*)?"),
            new PathKey("path: /b", 1, "/b(/.*)?"),
            new PathKey("path: =/a/b", EXACT, "/a/b"),
            new PathKey("path-regex: 'z$'", REGEX, ".*z"),
            new PathKey("path-regex: '^/a/b/.*z$'", REGEX, "/a/b/.*z"),
            WILDCARD);
    private static final List<String> PATHS = List.of(
            "/", "/a", "/A", "/a/", "/ax", "/Axz", "/a/b", "/a/b/", "/a/B", "/a/b/z", "/A/b/z/", "/a/z", "/a/b/x", "/b",
            "/B/z", "/b/z", "/z", "/z/");

    private record Sent(String host, String method, String path) {}

    /** An empty host or method is any. Without a pool, it refuses. */
    private record Rule(int index, String host, String method, PathKey path, String pool, boolean list, boolean off) {
        boolean isGuarded() {
            return list || pool.isEmpty();
        }

        boolean accepts(Sent sent) {
            return (host.isEmpty() || host.equals(sent.host)) && (method.isEmpty() || method.equals(sent.method));
        }

        boolean isPartOf(Rule other) {
            return path.weight == EXACT
                    || ((other.method.isEmpty() || other.method.equals(method))
                            && PATHS.stream().filter(path::has).allMatch(other.path::hasLoosely));
        }

        String yaml() {
            return (host.isEmpty() ? "" : "host: " + host + ", ")
                    + (method.isEmpty() ? "" : "method: " + method + ", ")
                    + path.yaml + " > name: r" + index + ", "
                    + (pool.isEmpty() ? "respond: { status: " + (410 + index) + " }" : "pool: " + pool)
                    + (list ? ", access: { deny: 192.0.2." + index + " }" : off ? ", access: off" : "");
        }
    }

    private static final Comparator<Rule> SPECIFIC = Comparator.<Rule, Boolean>comparing(rule -> rule.host.isEmpty())
            .thenComparingInt(rule -> -rule.path.weight)
            .thenComparing(rule -> rule.path.weight != REGEX && rule.method.isEmpty() && !rule.path.equals(WILDCARD))
            .thenComparingInt(Rule::index);

    private static String expected(List<Rule> rules, boolean fileOrder, Sent sent) {
        List<Rule> tried = rules.stream()
                .filter(rule -> rule.accepts(sent))
                .sorted(fileOrder ? Comparator.comparingInt(Rule::index) : SPECIFIC)
                .toList();
        List<Rule> matching =
                tried.stream().filter(rule -> rule.path.has(sent.path)).toList();
        if (matching.isEmpty()) {
            return "404";
        }
        Rule taker = matching.get(0);
        StringBuilder outcome = new StringBuilder().append(taker.index);
        for (Rule guard : rules) {
            int place = tried.indexOf(guard);
            if (place < 0 || !guard.isGuarded() || !guard.path.hasLoosely(sent.path) || taker.pool.isEmpty()) {
                continue;
            }
            boolean excepted = matching.stream()
                    .anyMatch(rule ->
                            tried.indexOf(rule) < place && rule.pool.equals(taker.pool) && rule.isPartOf(guard));
            boolean sameBackends = guard.pool.isEmpty() || guard.pool.equals(taker.pool);
            if (place < tried.indexOf(taker)
                    || (!guard.equals(taker) && !fileOrder && sameBackends && !excepted && !taker.off)) {
                outcome.append('+').append(guard.index);
            }
        }
        return outcome.toString();
    }

    private static List<Rule> randomRules(Random random) {
        List<Rule> rules = new ArrayList<>();
        Set<List<Object>> places = new HashSet<>();
        while (rules.size() < 6) {
            String host = pick(random, List.of("", "", "a.test"));
            String method = pick(random, List.of("", "", "PUT"));
            PathKey path = pick(random, KEYS);
            String pool = pick(random, List.of("p", "p", "p", "q", ""));
            boolean list = !pool.isEmpty() && (path.equals(WILDCARD) || random.nextInt(3) == 0);
            boolean off = !list && random.nextInt(8) == 0;
            if (places.add(List.of(host, path.weight == REGEX ? "" : method, path))) {
                rules.add(new Rule(rules.size(), host, method, path, pool, list, off));
            }
        }
        return rules;
    }

    private static <T> T pick(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestPassesExactlyTheGuardsOfTheModel(boolean fileOrder) {
        int covered = 0;
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            List<Rule> rules = randomRules(random);
            String keys = "route-order: " + (fileOrder ? "file" : "specific") + ", path-form: "
                    + pick(random, List.of("normalized", "raw", "decoded"));
            String routes = rules.stream().map(Rule::yaml).collect(Collectors.joining(" & "));
            RouteTable<Integer> table = GuardCoverTest.table(keys, routes);
            for (int i = 0; i < 60; i++) {
                Sent sent = new Sent(
                        pick(random, List.of("a.test", "b.test")),
                        pick(random, List.of("GET", "PUT")),
                        pick(random, PATHS));
                String expected = expected(rules, fileOrder, sent);

                assertThat(GuardCoverTest.outcome(table, RequestHeads.of(sent.method + " " + sent.path, sent.host)))
                        .as("seed %d, %s, %s: %s", seed, sent, keys, routes)
                        .isEqualTo(expected);
                covered += expected.contains("+") ? 1 : 0;
            }
        }
        assertThat(covered).isGreaterThan(50);
    }

    @Test
    void aPathClimbsIfAnyOfItsReadingsHasTwoDots() {
        List<String> pieces =
                List.of("/", "/", ".", ".", "..", "%2e", "%252E", "%2F", "\\", "%5c", ";", "%3f", "%25", "2e", "a");
        int climbing = 0;
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            String path = "/" + text(random, pieces, 5);
            boolean expected = PathReadings.of(path).stream().anyMatch(reading -> (reading + "/").contains("/../"));
            RouteRequest request = new RouteRequest().set(RequestHeads.of("GET " + path, "a"));

            assertThat(!request.isPlain() && ClimbingPaths.climbs(request))
                    .as("seed %d: %s", seed, path)
                    .isEqualTo(expected);
            climbing += expected ? 1 : 0;
        }
        assertThat(climbing).isGreaterThan(100);
    }

    private static String text(Random random, List<String> pieces, int most) {
        return random.ints(1 + random.nextInt(most), 0, pieces.size())
                .mapToObj(pieces::get)
                .collect(Collectors.joining());
    }
}

package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Random snippets against a model of nginx. {@code -Dmillrace.test.seeds=N} runs more seeds. */
class SnippetPropertyTest {

    private static final int SEEDS = Integer.getInteger("millrace.test.seeds", 60);
    private static final List<String> REQUESTS = List.of(
            "/", "/a", "/A", "/ab", "/a/", "/a/b", "/a/b/c", "/a/b/x", "/c", "/c/x", "/v/a", "/v/b/c", "/v/x", "/x");

    /** A rewrite, or without a target a denial. */
    private record Step(String regex, String target, String flag) {
        @Override
        public String toString() {
            return target.isEmpty()
                    ? "if ($uri ~ " + regex + ") { return 403;}"
                    : "rewrite " + regex + " " + target + " " + flag + ";";
        }
    }

    private record Location(String modifier, String text, List<Step> steps, String outcome) {}

    private final TestCluster cluster = new TestCluster("")
            .apply(Ingresses.CLASS, Manifests.service("s0"), Manifests.service("s1"), Manifests.service("s2"));
    private Random random;

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private List<Step> steps() {
        return Stream.generate(() -> random.nextInt(3) == 0
                        ? new Step(any("^/a/b", "x$", "^/(c|ab)"), "", "")
                        : new Step(
                                any("^/v/(.*)", "^/(x)$"),
                                any("/$1", "/a/$1", "/a/b/$1", "/c/$1", "/a"),
                                any("", "last", "break")))
                .limit(Math.max(0, random.nextInt(5) - 2))
                .toList();
    }

    private static String text(List<Step> steps) {
        return steps.stream().map(Step::toString).collect(Collectors.joining());
    }

    @Test
    void aRequestGetsWhatItGetsInNginxUnlessARewriteIsRefused() {
        int accepted = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            random = new Random(new SplittableRandom(seed).nextLong());
            boolean regex = random.nextInt(3) == 0;
            List<Step> first = steps();
            List<Location> locations = new ArrayList<>();
            StringBuilder ofHost = new StringBuilder(text(first));
            for (String path : List.of("/ab", "/a/b", "/a/b/c", "/c/x", "/v")) {
                if (random.nextInt(3) == 0) {
                    String modifier = any("", "=", "^~", "~", "~*");
                    String text = modifier.startsWith("~") ? any("^/a", "x$", "^" + path) : path;
                    locations.add(new Location(modifier, text, List.of(), Outcomes.CLOSED));
                    ofHost.append("location ")
                            .append(modifier)
                            .append(' ')
                            .append(text)
                            .append(" { deny all;}");
                }
            }
            List<String> paths = List.of("/a/b/x", "/a", any("/", "/", "/c"));
            for (int n = 0; n < paths.size(); n++) {
                String path = paths.get(n);
                String type = path.endsWith("/") || regex
                        ? "ImplementationSpecific"
                        : any("Prefix", "Exact", "ImplementationSpecific");
                boolean guarded = random.nextBoolean();
                List<Step> steps = steps();
                String outcome = "shop.s" + n + (guarded ? " guarded" : "");
                locations.add(new Location(
                        regex ? "~*" : type.startsWith("Impl") ? "" : "=", (regex ? "^" : "") + path, steps, outcome));
                if (type.equals("Prefix")) {
                    locations.add(new Location("", path + "/", steps, outcome));
                }
                cluster.apply(ingress(
                        "i" + n,
                        "a.test",
                        "use-regex=" + regex + "; server-snippet=" + (n == seed % 3 ? ofHost : "")
                                + "; configuration-snippet=" + text(steps) + (guarded ? "deny 10.0.0.1;" : ""),
                        type + " " + path + " s" + n));
            }
            boolean isRefused = cluster.warnings().stream().anyMatch(text -> text.contains("a snippet rewrites"));
            accepted += isRefused ? 0 : 1;
            Outcomes outcomes = new Outcomes(cluster.translate());
            for (String request : REQUESTS) {
                String expected = nginx(new Location("server", "", first, ""), request, locations);
                assertThat(outcomes.of("a.test", request))
                        .as("seed %d: %s with %s %s", seed, request, first, locations)
                        .isIn(expected, isRefused ? Outcomes.CLOSED : expected);
            }
        }
        assertThat(accepted).isGreaterThan(SEEDS / 3);
    }

    private static String nginx(Location block, String request, List<Location> locations) {
        String path = request;
        boolean searches = false;
        for (Step step : block.steps()) {
            Matcher found = Pattern.compile(step.regex()).matcher(path);
            if (found.find()) {
                if (step.target().isEmpty()) {
                    return Outcomes.CLOSED;
                }
                path = step.target().replace("$1", found.group(1));
                // A rewrite to the same path would loop in nginx, and Millrace applies it once.
                searches = !step.flag().equals("break") && !path.equals(request);
                if (!step.flag().isEmpty()) {
                    break;
                }
            }
        }
        return searches || block.outcome().isEmpty() ? nginx(find(path, locations), path, locations) : block.outcome();
    }

    private static Location find(String path, List<Location> locations) {
        var none = new Location("", "", List.of(), Outcomes.CLOSED);
        List<Location> plain = locations.stream()
                .filter(each -> !each.modifier().startsWith("~"))
                .toList();
        Location best = plain.stream()
                .filter(each -> each.modifier().equals("=") ? path.equals(each.text()) : path.startsWith(each.text()))
                .max(Comparator.comparingInt(each -> each.text().length()))
                .orElse(none);
        return locations.stream()
                .filter(each -> best.modifier().isEmpty()
                        && each.modifier().startsWith("~")
                        && Pattern.compile((each.modifier().equals("~*") ? "(?i)" : "") + each.text())
                                .matcher(path)
                                .find())
                .findFirst()
                .orElse(best);
    }

    @Test
    void noTextBeforeADenyOpensItsPath() {
        int accepted = 0;
        for (int seed = 0; seed < 5 * SEEDS; seed++) {
            random = new Random(new SplittableRandom(seed).nextLong());
            String directive = any(
                    "add_header",
                    "more_set_headers",
                    "proxy_set_header",
                    "rewrite",
                    "return",
                    "location",
                    "if",
                    "expires",
                    "gzip",
                    "proxy_cookie_path",
                    "proxy_redirect",
                    "auth_request_set",
                    "include",
                    "client_max_body_size",
                    "deny");
            String arguments = Stream.generate(() -> any(
                            "a", "a", "/", "/$1", "~(", "~^.", "''", "'", "%{", "${HOME}", "$", "-s", "301", "($uri)",
                            "é", "\\r\\n", "{", "}", "#"))
                    .limit(random.nextInt(4))
                    .collect(Collectors.joining(" "));
            String snippet = directive + " " + arguments + any(";", ";", ";", " {}", "") + "\ndeny all;";
            cluster.apply(
                    ingress("app", "a.test", any("server", "configuration") + "-snippet=" + snippet, "Prefix / s0"));
            String outcome = new Outcomes(cluster.translate()).of("a.test", "/");
            assertThat(cluster.warnings())
                    .as("seed %d: %s", seed, snippet)
                    .noneMatch(text -> text.contains("internal error"));
            assertThat(outcome).as("seed %d: %s", seed, snippet).isIn(Outcomes.CLOSED, "shop.s0 guarded");
            accepted += outcome.equals(Outcomes.CLOSED) ? 0 : 1;
        }
        assertThat(accepted).isGreaterThan(SEEDS / 4);
    }

    @Test
    void aSnippetBeyondALimitIsRefused() {
        Map.of(
                        "#".repeat(40_000),
                        "longer than",
                        "if ($args ~ 'a{900}') { return 403;}".repeat(20),
                        "MiB",
                        "add_header A $http_a$http_a;".repeat(9),
                        "16 times",
                        "gzip on;".repeat(300),
                        "256 directives",
                        "a {".repeat(9000),
                        "levels of blocks",
                        "if ($http_a) {}".repeat(40),
                        "too complex",
                        "location /a {}".repeat(250),
                        "too complex")
                .forEach((snippet, reason) -> assertThat(
                                cluster.apply(ingress("app", "a.test", "server-snippet=" + snippet, "Prefix / s0"))
                                        .warnings())
                        .singleElement()
                        .asString()
                        .contains("503", reason));
        String rules = "if ($http_a) {}".repeat(6) + "proxy_redirect '~a{900}' /;".repeat(30);
        cluster.apply(ingress("app", "a.test", "configuration-snippet=" + rules, "Prefix / s0"));
        assertThat(cluster.warnings()).singleElement().asString().contains("503", "MiB");
    }
}

package io.millrace.proxy.traffic.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.policy.FilePresence;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Guarded routes in file order: other spellings, the files that a request leads to, and edits of the table. */
final class FileOrderGuardsTest {
    private static final RouteRules RULES = new RouteRules(true, PathView.NORMALIZED, false, false, false);

    /** Two routes, named first and rest. One of them has an access list. */
    private static RouteTable<String> table(String form, String match, String guarded) {
        String yaml = """
                listeners:
                  - { name: l, bind: 80, protocol: http, route-order: file, path-form: %s, routes: [
                      { name: first, match: { %s }, respond: { status: 200 } },
                      { name: rest, respond: { status: 200 } } ] }
                """.formatted(form, match)
                .replace("name: " + guarded, "access: { allow: 192.0.2.1 }, name: " + guarded);
        return table(yaml);
    }

    private static RouteTable<String> table(String yaml) {
        return RouteTables.of(
                Samples.valid(yaml, Map.of()).config().listeners().get(0), FilePresence.BLOCKING, RouteConfig::name);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            normalized | path: /a%40b | first | a | /a@b | 400
            normalized | path-prefix: /a%40b | first | a | /a@bc | 400
            normalized | path-suffix: a@b | first | a | /a%40b | 400
            normalized | not: { path: /a%40b } | rest | a | /a@b | 400
            normalized | not: { path: /a%40b } | rest | a | /other | first
            normalized | host: a | first | a.. | / | 400
            normalized | host-regex: ^a$ | first | a.. | / | 400
            normalized | path: /a | first | a.. | / | rest
            normalized | host: "[::102:304]" | first | [::1.2.3.4] | / | 400
            normalized | host: "*.test", path: /a | first | b.test | //a | 400
            raw | path: /%61 | first | a | /a | 400
            raw | path-prefix: /%61 | first | a | /%61 | first
            normalized | path-prefix: /%61%40 | first | a | /a%40 | first
            raw | path: /a | first | a | /%61 | 400
            decoded | path: /a%20b | first | a | /a%20b;x | 400
            decoded | path: /a%20b | first | a | /a%20b | first
            decoded | path: /a/b | rest | a | /a%2Fb | 400
            decoded | path: /a | rest | a | /%61 | 400
            decoded | path-regex: a$ | rest | a | /a%0A | 400
            decoded | path: /a | none | a | /../a | 400
            decoded | path: /a | none | a | /a%00 | 400
            decoded | path: =/a/b | none | a | //a//b | first
            decoded | path: =/a/b | none | a | /a/./x/../b | first
            decoded | path: =/a/ | none | a | /a/x/.. | first
            """)
    void noSpellingLeadsAroundTheGuard(
            String form, String match, String guarded, String host, String path, String outcome) {
        assertThat(AmbiguityTest.outcome(table(form, match, guarded), host, path))
                .isEqualTo(outcome);
    }

    @ParameterizedTest
    @CsvSource({"GET, false", "PaTCH, true", "z, true"})
    void refusesALowerCaseMethodIfARouteTestsTheMethod(String method, boolean refused) {
        RouteRequest request = new RouteRequest().set(RequestHeads.of(method + " /", "a"));

        RouteTable<String> table = table("raw", "method: PATCH", "first");

        assertThat(table.otherReadingsOrNull(request, table.route(request)) != null)
                .isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            path: /a.html | first | /a | SUFFIX | .html | true
            path: /a.html | first | //a | SUFFIX | .html | true
            path: /a.html | first | /b | SUFFIX | .html | false
            path: /a.html | none | /a | SUFFIX | .html | false
            path: /a.html | rest | /a | SUFFIX | .html | false
            host: b | first | /a | SUFFIX | .html | false
            path: =/login | rest | /login | SUFFIX | .html | false
            path: /a/i | first | /a/ | INDEX | /i | true
            path: /a/i | rest | /a/ | INDEX | /i | false
            path: /a | first | /b | FALLBACK | /a | true
            path: /a | first | /b | TARGET | //a | true
            path: /a | first | /b | TARGET | /c | false
            path: /a | rest | /b | TARGET | /a | false
            path: =/ | first | /b | TARGET | / | true
            """)
    void aFileKeepsTheGuardOfItsOwnPath(
            String match, String guarded, String path, OwnPath.Kind kind, String file, boolean expected) {
        assertThat(table("normalized", match, guarded).isGuarded(new OwnPath(kind, file), get(path)))
                .isEqualTo(expected);
    }

    @Test
    void aCompressedCopyAndItsOriginalKeepEachOthersGuards() {
        RouteTable<String> table = table("normalized", "path: [ /a, /b.gz ]", "first");
        OwnPath requested = new OwnPath(OwnPath.Kind.SUFFIX, "");

        assertThat(table.isGuarded(requested.toOriginal(), get("/a.gz"))).isTrue();
        assertThat(table.isGuarded(requested.toCopy(".gz"), get("/b"))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"/a, true", "/b, false"})
    void aRawTargetDoesNotHideTheGuardOfAFile(String path, boolean guarded) {
        String yaml = """
                listeners:
                  - { name: l, bind: 80, protocol: http, route-order: file, routes: [
                      { name: open, match: { raw: { target: [ "/a?q", "/b?q", "/b.x?q" ] } }, respond: { status: 200 } },
                      { name: denied, match: { path-suffix: .x }, respond: { status: 403 } } ] }
                """;

        assertThat(table(yaml).isGuarded(new OwnPath(OwnPath.Kind.SUFFIX, ".x"), get(path + "?q")))
                .isEqualTo(guarded);
    }

    @Test
    void aHostWithOpenRoutesKeepsTheGuardsOfAllHosts() {
        RouteTable<String> table = table("""
                listeners:
                  - { name: l, bind: 80, protocol: http, routes: [
                      { name: own, match: { host: a, path: /open }, respond: { status: 200 } },
                      { name: denied, match: { path: /secret }, respond: { status: 403 } },
                      { name: rest, respond: { status: 200 } } ] }
                """);

        assertThat(AmbiguityTest.outcome(table, "a", "//secret")).isEqualTo("400");
    }

    @Test
    void onlyAnotherNameOfAFileNeedsMoreThanItsPageChecks() {
        Route<String> owner =
                new Route<>(null, "/a", null, null, null, 0, true, Set.of("check"), Set.of(), null, "owner");
        Route<String> open = new Route<>(null, null, "open");

        assertThat(OwnPath.Kind.values())
                .filteredOn(kind -> new OwnPath(kind, "/a").needsMore(owner, open))
                .containsExactly(OwnPath.Kind.SUFFIX, OwnPath.Kind.SCRIPT, OwnPath.Kind.PATH_INFO, OwnPath.Kind.TARGET);
    }

    @Test
    void aCompressedFallbackKeepsItsWholePath() {
        OwnPath copy = new OwnPath(OwnPath.Kind.FALLBACK, "/a").toCopy(".gz");

        assertThat(copy.resolve("/b")).isEqualTo("/a.gz");
    }

    @Test
    void anEditedTableKeepsItsGuards() {
        Route<String> added = new Route<>("b", null, "added");
        RouteTable<String> edited =
                table("normalized", "path: /a%40b", "first").editedOrNull(List.of(), List.of(added), RULES);

        assertThat(AmbiguityTest.outcome(edited, "b", "/a@b")).isEqualTo("added");
        assertThat(AmbiguityTest.outcome(edited, "a", "/a@b")).isEqualTo("400");
        assertThat(AmbiguityTest.outcome(edited, "b..", "/")).isEqualTo("400");
        assertThat(AmbiguityTest.outcome(edited.editedOrNull(List.of(added), List.of(), RULES), "b", "/"))
                .isEqualTo("rest");
        assertThat(edited.editedOrNull(List.of(), List.of(new Route<>("*.b", null, "wildcard")), RULES))
                .isNull();
    }

    @Test
    void anEditKeepsTheOtherRoutesOfItsHost() {
        RouteTable<String> table = new RouteTable<>(List.of(new Route<>("a", null, "first")), RULES);
        List<Route<String>> added = List.of(new Route<>("a", null, "added").withRank(1));

        assertThat(table.editedOrNull(List.of(), added, RULES).match(get("/a"))).isEqualTo("first");
        assertThat(table.editedOrNull(List.of(), added, new RouteRules(true, PathView.RAW, false, false, false)))
                .isNull();
    }

    @Test
    void aRemovalKeepsTheOtherRoutesOfItsHost() {
        Route<String> removed = new Route<>("a", null, "removed");
        RouteTable<String> table =
                new RouteTable<>(List.of(removed, new Route<>("a", null, "kept").withRank(1)), RULES);

        assertThat(table.editedOrNull(List.of(removed), List.of(), RULES).match(get("/")))
                .isEqualTo("kept");
    }

    @Test
    void anEditNeedsRoomInTheIndexOfTheGuards() {
        List<Route<String>> routes = List.of(new Route<>("a", null, "first"));
        Ambiguity<String> guards = new Ambiguity<>(routes, RULES, new Hosts<>(routes, RULES));

        assertThat(guards.canAdd(0)).isTrue();
        assertThat(guards.canAdd(1000)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"path: /a, false, rest", "host-regex: ^a$, true, 400"})
    void anIrregularHostIsRefusedAfterAnEditOnlyIfHostsMatter(String match, boolean hosts, String outcome) {
        RouteRules rules = new RouteRules(true, PathView.NORMALIZED, hosts, false, false);
        RouteTable<String> edited = table("normalized", match, "first").editedOrNull(List.of(), List.of(), rules);

        assertThat(AmbiguityTest.outcome(edited, "a..", "/")).isEqualTo(outcome);
    }

    @Test
    void anOpenRouteTakesNoSpellingOfWhatItExcludes() {
        RouteTable<String> table = table("""
                listeners:
                  - { name: l, bind: 80, protocol: http, route-order: file, routes: [
                      { name: open, match: { not: { path: /a%40b } }, respond: { status: 200 } },
                      { name: denied, respond: { status: 403 } },
                      { name: v6, match: { host: "[::1]" }, respond: { status: 200 } } ] }
                """);

        assertThat(AmbiguityTest.outcome(table, "a", "/a@b")).isEqualTo("400");
        assertThat(AmbiguityTest.outcome(table, "a", "/b")).isEqualTo("open");
    }

    private static RouteRequest get(String path) {
        return new RouteRequest().set(RequestHeads.of("GET " + path, "a"));
    }
}

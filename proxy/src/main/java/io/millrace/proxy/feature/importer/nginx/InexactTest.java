package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A test that a route decides otherwise than nginx for some requests. nginx reads the first copy of a header, cookie
 * or parameter, and a route reads all. Parameters and {@code $request_uri} are also decoded differently. This collects
 * what follows each result, to find out whether such a request would escape a guard.
 */
@NullMarked
final class InexactTest {

    /** The headers whose values may be spelled out in an expression, which is not hidden as a secret. */
    private static final String PUBLIC_HEADERS =
            "Upgrade|Origin|Content-Type|X-Forwarded-(?:Proto|Ssl)|X-Requested-With";

    private static final int MAX_SPELLED_LENGTH = 100;

    /** The result of a test for one flow, linked to the results before it. */
    record Result(
            InexactTest test, boolean passed, @Nullable Result earlier) {}

    /** What happens to the requests with one result. */
    private static final class Side {
        final Set<Object> guards = new HashSet<>();
        final List<RequestFlow> served = new ArrayList<>();
        boolean redirectsTemporarily;

        boolean serves() {
            return !served.isEmpty();
        }

        boolean isStricterThan(Side other) {
            return other.serves() && (serves() ? !other.guards.containsAll(guards) : !guards.isEmpty());
        }
    }

    private final Directive directive;
    private final String variable;
    private final TextPattern pattern;
    /** Whether a request that passes in nginx can fail in a route. The reverse is always possible. */
    private final boolean mayMiss;

    private final Side passed = new Side();
    private final Side failed = new Side();

    private InexactTest(Directive directive, String variable, TextPattern pattern, NginxScope server) {
        this.directive = directive;
        this.variable = variable;
        this.pattern = pattern;
        this.mayMiss = variable.startsWith("arg_")
                || (variable.equals("request_uri") && mayMatchQuery(pattern))
                || (variable.matches("http_(?!user_agent$).*_.*") && ConnectionSettings.allowsUnderscores(server));
    }

    /** Splits a flow by a pattern, and makes the parts remember their result if the test is inexact. */
    static Split split(RequestFlow flow, NginxText text, TextPattern pattern, Directive directive) {
        Split split = TextTests.split(flow, text, List.of(pattern), List.of());
        if (text.variable().matches("(?!http_host$)(?:http|arg|cookie)_.+|request_uri")) {
            InexactTest test = new InexactTest(directive, text.variable(), pattern, flow.server.scope());
            split.yes().forEach(each -> each.results = new Result(test, true, each.results));
            split.no().forEach(each -> each.results = new Result(test, false, each.results));
        }
        return split;
    }

    /** Whether the flow's conditions can miss a request that nginx counts among the flow's. */
    static boolean mayMissRequests(RequestFlow flow) {
        return results(flow).stream().anyMatch(result -> result.passed() && result.test().mayMiss);
    }

    /** Denies the requests that could escape a guard of these routes of one server, or else refuses the test. */
    static void protect(List<RouteDraft> routes, NginxContext context) {
        Set<InexactTest> tests = new LinkedHashSet<>();
        for (RouteDraft route : routes) {
            for (Result result : results(route.flow())) {
                context.limit().spend(1);
                tests.add(result.test());
                result.test().add(route, result.passed());
            }
        }
        tests.forEach(test -> test.resolve(context.out()));
    }

    private static List<Result> results(RequestFlow flow) {
        List<Result> all = new ArrayList<>();
        for (Result result = flow.results; result != null; result = result.earlier()) {
            all.add(result);
        }
        return all;
    }

    private void add(RouteDraft draft, boolean hasPassed) {
        Side side = hasPassed ? passed : failed;
        FlowEnding end = draft.end();
        if (draft.route().has("redirect")) {
            side.redirectsTemporarily |= end.status() != 301 && end.status() != 308;
        } else if (end.status() >= 400 && draft.flow().files.isEmpty()) {
            side.guards.add(end.directive());
        } else {
            Stream.of("access", "auth", "rate-limit", "concurrency-limit", "response-rate")
                    // If the path chooses between two rates, a client gets the one for the file that it receives.
                    .map(key -> key.equals("response-rate")
                                    && variable.equals("request_uri")
                                    && draft.route().has(key)
                            ? key
                            : draft.route().get(key))
                    .filter(Objects::nonNull)
                    .forEach(side.guards::add);
            side.served.add(draft.flow());
        }
    }

    private void resolve(Translation out) {
        if (variable.startsWith("http_") && testsPresence() && !mayMiss && passed.isStricterThan(failed)) {
            // Since 1.23, nginx joins the copies of a header, so two that are empty or 0 pass. A route cannot count
            // them.
            RequestCheck blank = Objects.requireNonNull(failingCopy());
            failed.served.forEach(flow -> flow.deny(blank));
            out.differs(directive, "a request gets 403 if it has the header, but with a value that fails this test");
        }
        boolean sendsToLogin = passed.serves() && !failed.serves() && failed.redirectsTemporarily;
        boolean escapesByFailing = mayMiss && passed.isStricterThan(failed);
        if (!escapesByFailing && !sendsToLogin && !failed.isStricterThan(passed)) {
            return;
        }
        RequestCheck failingCopy = variable.startsWith("http_") && !mayMiss ? failingCopy() : null;
        if (failingCopy == null && variable.matches("http_(?:origin|referer)")) {
            // Such a test restrains only browsers, which send one copy.
            out.differs(directive, "a request passes if any copy of the header does");
        } else if (failingCopy == null) {
            out.refusedGuard(
                    directive,
                    "a guard depends on this test, and " + difference() + "; check that its routes deny enough");
        } else {
            passed.served.forEach(flow -> flow.deny(failingCopy));
            out.differs(directive, "a request gets 403 if only some copies of the header pass this test");
        }
    }

    private boolean testsPresence() {
        return pattern.equals(TextPattern.NOT_EMPTY) || pattern.equals(TextPattern.TRUE);
    }

    private String difference() {
        if (variable.equals("request_uri")) {
            return "a route tests the decoded path without the query";
        }
        if (variable.startsWith("arg_")) {
            return "a route tests every copy of a parameter, decoded, and only under its name in lower case";
        }
        return "a route tests every copy of a header or cookie"
                + (mayMiss ? ", but not a name with underscores" : ", not only the first");
    }

    /** The condition that some copy of the header fails the test; null if no match can express it. */
    private @Nullable RequestCheck failingCopy() {
        String name = NginxVariables.headerName(variable.substring("http_".length()));
        TextPattern opposite = null;
        if (testsPresence()) {
            opposite = TextPattern.regex(pattern.accepts("0") ? "^$" : "^0?$", false);
        } else if (pattern.kind() == TextPattern.Kind.EQUALS
                && name.matches(PUBLIC_HEADERS)
                && String.join("", pattern.values()).length() <= MAX_SPELLED_LENGTH) {
            List<String> values = pattern.values().stream()
                    .map(value -> pattern.ignoreCase() ? value.toLowerCase(Locale.ROOT) : value)
                    .toList();
            opposite = TextPattern.regex("^" + Pcre.noneOf(values), pattern.ignoreCase());
        }
        return opposite == null ? null : new RequestCheck(RequestCheck.Subject.HEADER_COPY, name, opposite);
    }

    /** Whether an expression for $request_uri can find its text in the query. */
    private static boolean mayMatchQuery(TextPattern pattern) {
        return pattern.simplified().kind() == TextPattern.Kind.REGEX
                && (!Pcre.isAnchored(pattern.value()) || pattern.value().matches(".*(?:\\.[*+{]|\\[\\^|\\\\[SWD]).*"));
    }
}

package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a route path that ends in {@code /*} or {@code /**} as the prefix before it.
 *
 * <p>If the listener already has that prefix for the same host, the asterisk stays, because two routes in the
 * default order cannot have the same match.
 */
@NullMarked
final class WildcardPaths {

    private static final Pattern WILDCARD = Pattern.compile("(/|/.*/)\\*\\*?");

    private WildcardPaths() {}

    /** The routes of one listener, in the same order, with wildcards replaced by prefixes. */
    static List<RouteConfig> resolve(List<RouteConfig> routes, boolean fileOrder) {
        if (routes.stream().flatMap(route -> route.match().paths().stream()).noneMatch(WildcardPaths::hasAsterisk)) {
            return routes;
        }
        Iterator<MatchConfig> resolved = resolveMatches(
                        routes.stream().map(RouteConfig::match).toList(), fileOrder)
                .iterator();
        List<RouteConfig> result = new ArrayList<>();
        for (RouteConfig route : routes) {
            MatchConfig match = resolved.next();
            result.add(match.paths().equals(route.match().paths()) ? route : route.withMatch(match));
        }
        return List.copyOf(result);
    }

    private static boolean hasAsterisk(String path) {
        return path.contains("*");
    }

    static MatchConfig resolveAll(MatchConfig match) {
        return match.withPaths(match.paths().stream()
                .map(path -> WILDCARD.matcher(path).matches() ? path.substring(0, path.lastIndexOf('/') + 1) : path)
                .toList());
    }

    private static List<MatchConfig> resolveMatches(List<MatchConfig> matches, boolean fileOrder) {
        if (fileOrder) {
            return matches.stream().map(WildcardPaths::resolveAll).toList();
        }
        Set<List<Object>> taken = new HashSet<>();
        matches.forEach(match -> taken.addAll(identities(match)));
        List<MatchConfig> resolved = new ArrayList<>();
        for (MatchConfig match : matches) {
            List<String> paths = new ArrayList<>();
            for (String path : match.paths()) {
                Matcher wildcard = WILDCARD.matcher(path);
                boolean prefix =
                        wildcard.matches() && taken.addAll(identities(match.withPaths(List.of(wildcard.group(1)))));
                paths.add(prefix ? wildcard.group(1) : path);
            }
            resolved.add(match.withPaths(List.copyOf(paths)));
        }
        return List.copyOf(resolved);
    }

    private static List<List<Object>> identities(MatchConfig match) {
        return MatchChecks.places(match).stream()
                .map(place -> MatchChecks.identity(place, match))
                .toList();
    }

    /** Warns of each asterisk that stays literal, as it does in an open route, and returns whether there is one. */
    static boolean warn(RouteConfig route, Values written, Reading reading) {
        boolean any = false;
        List<String> paths = route.match().paths();
        for (int i = 0; i < paths.size(); i++) {
            String path = paths.get(i);
            if (hasAsterisk(path) && !path.startsWith("=") && !route.isProtected(Policies.NONE)) {
                any = true;
                reading.warn(
                        written.of(RouteSpec.MATCH).items(MatchSpec.PATH).get(i).spot(),
                        "* in " + Refused.quoted(path) + " matches only a literal asterisk"
                                + " (expected: a final /* that repeats no other route's prefix, or a path-regex)");
            }
        }
        return any;
    }
}

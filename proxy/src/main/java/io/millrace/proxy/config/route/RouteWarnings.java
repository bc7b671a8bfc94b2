package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Warns of routes that can never match. */
@NullMarked
public final class RouteWarnings {

    private final Reading reading;
    private final List<Located<Values>> written;
    private final List<List<RouteEntry>> byRoute = new ArrayList<>();
    private final Map<String, RoutePrecedence> byHost = new HashMap<>();

    /** Compares only the routes with a scheme, or only those without, since the former are tried first. */
    private RouteWarnings(
            List<RouteConfig> routes,
            boolean withScheme,
            List<Located<Values>> written,
            ComparisonBudget budget,
            Reading reading) {
        this.reading = reading;
        this.written = written;
        Map<String, List<RouteEntry>> entries = new HashMap<>();
        for (int route = 0; route < routes.size(); route++) {
            reading.pace();
            MatchConfig match = routes.get(route).match();
            byRoute.add((match.scheme() != null) == withScheme ? RouteEntry.of(route, match) : List.of());
            byRoute.get(route)
                    .forEach(entry -> entries.computeIfAbsent(entry.host(), host -> new ArrayList<>())
                            .add(entry));
        }
        entries.forEach((host, ofHost) -> byHost.put(host, new RoutePrecedence(ofHost, routes, budget)));
    }

    /** The warnings by the index of their route. {@code routes} belong to one listener, and were built from {@code written}. */
    public static Map<Integer, String> find(
            List<RouteConfig> routes,
            List<Located<Values>> written,
            RouteOrder order,
            ComparisonBudget budget,
            Reading reading) {
        Map<Integer, String> warnings = new LinkedHashMap<>();
        if (order == RouteOrder.FILE) {
            new RouteRankWarnings(routes, written, budget, reading).addUnreachable(warnings);
        } else if (routes.stream().map(RouteConfig::match).noneMatch(RouteWarnings::isComparedDecoded)) {
            new RouteWarnings(routes, true, written, budget, reading).addUnreachable(warnings);
            new RouteWarnings(routes, false, written, budget, reading).addUnreachable(warnings);
        }
        return warnings;
    }

    /** Sample paths are never decoded, so they prove nothing about such a match. */
    private static boolean isComparedDecoded(MatchConfig match) {
        return match.pathForm() == PathForm.DECODED && match.pathText().matches(".*(?:[% ]|\\\\[?sSx]).*");
    }

    private void addUnreachable(Map<Integer, String> warnings) {
        for (int route = 0; route < byRoute.size(); route++) {
            reading.pace();
            String warning = byRoute.get(route).isEmpty() ? null : unreachable(route);
            if (warning != null) {
                warnings.put(route, warning);
            }
        }
    }

    private RoutePrecedence ofHost(String host) {
        return Objects.requireNonNull(byHost.get(host));
    }

    private @Nullable String unreachable(int route) {
        String reason = "path-regex sees only the path, which begins with / and has no query or space";
        for (RouteEntry entry : byRoute.get(route)) {
            Pattern regex = entry.regex();
            if (regex != null && PathRegexes.matchesNoPath(regex)) {
                continue;
            }
            for (RouteConditions conditions : entry.conditions().byMethod()) {
                RouteEntry winner = ofHost(entry.host()).shadow(entry, conditions);
                if (winner == null || winner.route() == route) {
                    return null;
                }
                reason = name(winner) + " takes its requests, because " + whyItWins(winner, entry);
            }
        }
        return "this route can never match: " + reason;
    }

    private String name(RouteEntry entry) {
        return name(written.get(entry.route()).spot(), reading);
    }

    /** Such as "routes[2] on line 9", counted within the route's own file. */
    static String name(Spot route, Reading reading) {
        return route.path().substring(route.path().indexOf('.') + 1) + " on " + reading.lineOf(route);
    }

    private static String whyItWins(RouteEntry winner, RouteEntry loser) {
        if (winner.regex() != null && loser.regex() == null) {
            return "a path-regex wins over a path prefix";
        }
        return winner.route() < loser.route() ? "it comes first" : "it counts as more specific";
    }
}

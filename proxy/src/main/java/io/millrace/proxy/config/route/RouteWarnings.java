package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyConfig.Protection;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Warns of routes that can never match, and of protected routes whose requests another route takes.
 *
 * <p>A route that matches a part of a protected route, such as {@code /admin/login} beside {@code /admin}, is an
 * exception that somebody wrote down. A bypass is a route that wins although it is less specific in some respect.
 */
@NullMarked
public final class RouteWarnings {

    /** What it takes of the budget to build the requests that two entries share. */
    private static final int PAIR_UNITS = 50;

    private final Reading reading;
    private final List<RouteConfig> routes;
    private final List<Located<Values>> written;
    private final ComparisonBudget budget;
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
        this.routes = routes;
        this.written = written;
        this.budget = budget;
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

    /** {@code listeners} were built from {@code written}, which has the routes of each. */
    public static void check(List<ListenerConfig> listeners, List<List<Located<Values>>> written, Reading reading) {
        ComparisonBudget budget = new ComparisonBudget();
        for (int i = 0; i < listeners.size(); i++) {
            List<Located<Values>> routes = written.get(i);
            List<RouteConfig> built = listeners.get(i).routes();
            if (routes.isEmpty()) {
                continue;
            }
            RouteRankWarnings ranks = new RouteRankWarnings(built, routes, budget, reading);
            if (listeners.get(i).routeOrder() == RouteOrder.FILE) {
                ranks.warnOfUnreachable();
                continue;
            }
            ranks.warnOfSchemes();
            if (built.stream().map(RouteConfig::match).noneMatch(RouteWarnings::isComparedDecoded)) {
                new RouteWarnings(built, true, routes, budget, reading).warn();
                new RouteWarnings(built, false, routes, budget, reading).warn();
            }
        }
    }

    /** Sample paths are never decoded, so they prove nothing about such a match. */
    private static boolean isComparedDecoded(MatchConfig match) {
        return match.pathForm() == PathForm.DECODED && match.pathText().matches(".*(?:[% ]|\\\\[?sSx]).*");
    }

    private void warn() {
        Map<Integer, String> bypasses = new HashMap<>();
        Map<String, List<RouteEntry>> guarded = new HashMap<>();
        byRoute.stream()
                .flatMap(List::stream)
                .filter(entry -> routes.get(entry.route()).isProtected(Policies.NONE))
                .forEach(entry -> guarded.computeIfAbsent(entry.host(), host -> new ArrayList<>())
                        .add(entry));
        for (String host : byRoute.stream()
                .flatMap(List::stream)
                .map(RouteEntry::host)
                .distinct()
                .toList()) {
            reading.pace();
            hostAndLessSpecific(host)
                    .flatMap(other -> guarded.getOrDefault(other, List.of()).stream())
                    .takeWhile(entry -> budget.tryTake(1))
                    .forEach(entry -> bypasses.computeIfAbsent(entry.route(), route -> bypassOn(host, entry)));
        }
        for (int route = 0; route < routes.size(); route++) {
            reading.pace();
            String unreachable = byRoute.get(route).isEmpty() ? null : unreachable(route);
            String warning = unreachable == null ? bypasses.get(route) : unreachable;
            if (warning != null) {
                reading.warn(written.get(route).spot(), warning);
            }
        }
    }

    static Stream<String> hostAndLessSpecific(String host) {
        List<String> hosts = new ArrayList<>(List.of(host, ""));
        for (int dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) {
            hosts.add("*" + host.substring(dot));
        }
        return hosts.stream().distinct();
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

    /** Describes a request for {@code host} that matches the protected entry and goes to an open route, if any does. */
    private @Nullable String bypassOn(String host, RouteEntry guarded) {
        RoutePrecedence rivals = ofHost(host);
        // On its own host, a plain path loses only to its own parts and to expressions.
        boolean plain = host.equals(guarded.host())
                && guarded.regex() == null
                && guarded.conditions().isEmpty();
        for (RouteEntry rival : plain ? rivals.regexes() : rivals.all()) {
            if (!budget.tryTake(1)) {
                break;
            }
            if (!rival.mayOverlap(guarded)
                    || !budget.tryTake(PAIR_UNITS
                            + guarded.conditions().size() * rival.conditions().size())) {
                continue;
            }
            RouteConditions both = guarded.conditions().and(rival.conditions());
            if (both == null
                    || isException(rival, guarded)
                    || !exposes(routes.get(rival.route()), routes.get(guarded.route()))) {
                continue;
            }
            for (String path : commonPaths(guarded, rival)) {
                for (RouteConditions conditions : both.byMethod()) {
                    if (rival.equals(rivals.first(path, conditions))) {
                        return describe(guarded, rival, conditions, path);
                    }
                }
            }
        }
        return null;
    }

    private boolean isException(RouteEntry rival, RouteEntry guarded) {
        return rival.isExact()
                || (rival.conditions().imply(guarded.conditions()) && budget.matches(guarded, rival.examples()));
    }

    private List<String> commonPaths(RouteEntry one, RouteEntry other) {
        return Stream.of(one.examples().stream(), other.examples().stream(), joined(one, other), joined(other, one))
                .flatMap(paths -> paths)
                .filter(path -> budget.matches(one, List.of(path)) && budget.matches(other, List.of(path)))
                .toList();
    }

    /** Paths of {@code second} below {@code first}, if that has a fixed start. */
    private static Stream<String> joined(RouteEntry first, RouteEntry second) {
        Pattern regex = first.regex();
        if (regex != null && PathRegexes.stem(regex).equals("/")) {
            return Stream.empty();
        }
        return first.examples().stream()
                .limit(1)
                .map(RouteEntry::withoutLastSlash)
                .flatMap(start -> second.examples().stream().map(start::concat));
    }

    /** Whether {@code rival} serves what {@code guarded} protects, without a like guard or an {@code off} for it. */
    static boolean exposes(RouteConfig rival, RouteConfig guarded) {
        return !missingGuards(rival, guarded).isEmpty() && servesTheSame(rival.action(), guarded.action());
    }

    /** A route that only refuses does not show what it protects, so any backend or directory counts. */
    private static boolean servesTheSame(ActionConfig rival, ActionConfig guarded) {
        return guarded.protects()
                ? !rival.sources().isEmpty()
                : !Collections.disjoint(rival.sources(), guarded.sources());
    }

    /** Their keys. Authentication or an allow list stands in for any guard: such a route is meant for insiders. */
    private static List<String> missingGuards(RouteConfig rival, RouteConfig guarded) {
        Policies own = rival.policies();
        List<Protection> kinds =
                own.all().stream().map(PolicyConfig::protection).toList();
        if (kinds.contains(Protection.AUTHENTICATION) || kinds.contains(Protection.ALLOW)) {
            return List.of();
        }
        List<String> keys = new ArrayList<>();
        guarded.policies().byType().forEach((type, guard) -> {
            PolicyConfig like = own.byType().get(type);
            boolean covered = like != null && (like.isOff() || like.equals(guard));
            boolean limited = guard.protection() == Protection.RATE_LIMIT && like != null;
            if (guard.protects() && !covered && !limited) {
                keys.add(type.key().name());
            }
        });
        return keys;
    }

    private String describe(RouteEntry guarded, RouteEntry rival, RouteConditions conditions, String path) {
        List<String> keys = missingGuards(routes.get(rival.route()), routes.get(guarded.route()));
        String method =
                conditions.methods().isEmpty() ? "" : conditions.methods().get(0) + " ";
        return "a request such as " + Refused.quoted(method + rival.host() + path) + " bypasses this route's "
                + String.join(" and ", keys) + ": " + name(rival) + " takes it, because " + whyItWins(rival, guarded)
                + "; protect that route too, or add a route for the requests that match both";
    }

    private String name(RouteEntry entry) {
        return name(written.get(entry.route()).spot(), reading);
    }

    /** Such as "routes[2] on line 9", counted within the route's own file. */
    static String name(Spot route, Reading reading) {
        return route.path().substring(route.path().indexOf('.') + 1) + " on " + reading.lineOf(route);
    }

    private static String whyItWins(RouteEntry winner, RouteEntry loser) {
        if (!winner.host().equals(loser.host())) {
            return "the most specific host wins, whatever the path";
        }
        if (winner.regex() != null && loser.regex() == null) {
            return "a path-regex wins over a path prefix";
        }
        if (winner.regex() == null && !winner.path().equals(loser.path())) {
            return "the longest path wins, whatever the method, headers or query";
        }
        return winner.route() < loser.route() ? "it comes first" : "it counts as more specific";
    }
}

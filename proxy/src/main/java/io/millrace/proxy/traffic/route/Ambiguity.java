package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds requests that could get around a guarded route because a backend reads their host or path differently.
 *
 * <p>Threading: any thread. A request with a regular host and a plain path costs a lookup in the {@link GuardCover}.
 */
@NullMarked
final class Ambiguity<T> {
    private final OtherReadings<T> refused = OtherReadings.refusal();

    /** The routes with IPv6 hosts in one spelling. */
    private final Hosts<T> withoutAliases;

    /** The same, but guarded ones also take each reading of their own path, and open ones none that they exclude. */
    private final Hosts<T> withAliases;

    private final GuardCover<T> cover;
    private final RouteRules rules;
    private final PathView form;
    private final boolean anyIpv6;
    private final int withHost;
    private final int aliased;
    private final boolean hasHosts;
    private final boolean hasAliases;

    Ambiguity(List<Route<T>> routes, RouteRules rules, Hosts<T> asWritten) {
        this.rules = rules;
        this.form = rules.form();
        this.cover = new GuardCover<>(rules);
        this.anyIpv6 = routes.stream()
                .anyMatch(route -> route.host() != null && route.host().startsWith("["));
        this.withoutAliases = !anyIpv6
                ? asWritten
                : new Hosts<>(
                        routes.stream()
                                .map(route -> respelled(route, route.path(), route.condition()))
                                .toList(),
                        rules);
        this.withHost =
                (int) routes.stream().filter(route -> route.host() != null).count();
        this.aliased = aliased(routes);
        this.hasHosts = rules.hostConditions() || withHost > 0;
        this.hasAliases = aliased > 0;
        this.withAliases = hasAliases ? new Hosts<>(withAliases(routes), rules) : withoutAliases;
    }

    /** As {@link RouteTable#editedOrNull}. */
    Ambiguity(Ambiguity<T> before, List<Route<T>> removed, List<Route<T>> added, Hosts<T> asWritten) {
        rules = before.rules;
        form = before.form;
        cover = new GuardCover<>(rules);
        anyIpv6 = before.anyIpv6;
        withoutAliases = anyIpv6 ? new Hosts<>(before.withoutAliases, removed, added) : asWritten;
        withHost = before.withHost - removed.size() + added.size();
        aliased = before.aliased - aliased(removed) + aliased(added);
        hasHosts = rules.hostConditions() || withHost > 0;
        hasAliases = aliased > 0;
        withAliases = hasAliases ? new Hosts<>(before.withAliases, removed, withAliases(added)) : withoutAliases;
    }

    boolean canAdd(int hosts) {
        return withAliases.canAdd(hosts, rules) && withoutAliases.canAdd(hosts, rules);
    }

    private int aliased(List<Route<T>> routes) {
        return (int) routes.stream()
                .filter(route -> route.aliasCondition() != null
                        || (route.guarded() && !aliases(route).isEmpty()))
                .count();
    }

    private List<Route<T>> withAliases(List<Route<T>> routes) {
        List<Route<T>> all = new ArrayList<>();
        for (Route<T> route : routes) {
            boolean narrowed = !route.guarded() && route.aliasCondition() != null;
            all.add(
                    !narrowed && !anyIpv6
                            ? route
                            : respelled(route, route.path(), narrowed ? route.aliasCondition() : route.condition()));
        }
        // Of two equal aliases the first counts.
        routes.stream()
                .filter(Route::guarded)
                .sorted(Comparator.comparingInt(route -> -route.checks().size()))
                .forEach(route -> all.addAll(aliases(route)));
        return all;
    }

    /** With these, {@code /a@b} does not get around the route {@code /a%40b}. */
    private List<Route<T>> aliases(Route<T> route) {
        if (route.aliasCondition() != null) {
            return List.of(respelled(route, null, route.aliasCondition()));
        }
        return Stream.ofNullable(route.path())
                .flatMap(form::aliases)
                .map(path -> respelled(route, path, route.condition()))
                .toList();
    }

    private static <T> Route<T> respelled(
            Route<T> route, @Nullable String path, @Nullable Predicate<RouteRequest> condition) {
        String host =
                route.host() != null && route.host().startsWith("[") ? HostSpelling.ipv6(route.host()) : route.host();
        return new Route<>(
                host,
                path,
                route.pathRegex(),
                condition,
                null,
                route.rank(),
                route.guarded(),
                route.checks(),
                route.pageChecks(),
                route.scope(),
                route.target());
    }

    /**
     * Null if no other route's guard covers the request, and no reading leads to or from a guarded route.
     *
     * @param chosen the route that the request matches as it is written
     */
    @Nullable
    OtherReadings<T> of(RouteRequest routed, @Nullable Route<T> chosen) {
        RequestHead request = routed.head();
        boolean irregularHost = hasIrregularHost(request);
        if (irregularHost && request.bytes()[request.hostStart()] != '[') {
            return refused;
        }
        List<GuardClaim<T>> claims = claims(routed, chosen);
        boolean oneReading = !hasAliases && !irregularHost && routed.isPlain();
        if (chosen == null || claims.isEmpty()) {
            return oneReading ? null : ofReadings(routed, chosen);
        }
        OtherReadings<T> readings = oneReading ? null : ofReadings(routed, passing(chosen, claims));
        if ((readings != null && readings.refused())
                || claims.stream().anyMatch(claim -> claim.demand().ambiguous())) {
            return refused;
        }
        List<T> targets = new ArrayList<>(readings == null ? List.of() : readings.targets());
        claims.forEach(claim -> targets.remove(claim.guarded().target()));
        return new OtherReadings<>(
                false,
                targets,
                claims.stream()
                        .map(claim -> new OtherGuard<>(claim.guarded().target(), claim.demand()))
                        .distinct()
                        .toList());
    }

    /** The claims on the request as it is written. */
    private List<GuardClaim<T>> claims(RouteRequest routed, @Nullable Route<T> chosen) {
        HostRoutes<T> routes = chosen == null ? null : routesOfHost(withoutAliases, routed.head());
        return routes != null && routes.anyGuarded() && routed.lookAt(form)
                ? cover.claims(routes, routed, chosen)
                : List.of();
    }

    /** The route with all the checks that its request passes. */
    private static <T> Route<T> passing(Route<T> chosen, List<GuardClaim<T>> claims) {
        Set<Object> checks = new HashSet<>(chosen.checks());
        Set<Object> pageChecks = new HashSet<>(chosen.pageChecks());
        for (GuardClaim<T> claim : claims) {
            checks.addAll(claim.guarded().checks());
            pageChecks.addAll(claim.guarded().pageChecks());
        }
        return chosen.withChecks(checks, pageChecks);
    }

    private @Nullable OtherReadings<T> ofReadings(RouteRequest routed, @Nullable Route<T> chosen) {
        RequestHead request = routed.head();
        HostRoutes<T> routes = routesOfHost(withAliases, request);
        if (routes == null || !routes.anyGuarded()) {
            return null;
        }
        int start = request.pathStart();
        int length = request.pathEnd() - start;
        String path = length == 0 ? "/" : new String(request.bytes(), start, length, ISO_8859_1);
        List<String> readings = path.startsWith("/") ? PathReadings.of(path) : List.of(path);
        if (readings.isEmpty()) {
            return refused;
        }
        List<@Nullable Route<T>> others = conflicts(routes, readings, routed, chosen);
        if (others.isEmpty()) {
            return null;
        }
        // An alias must not hide the checks of the route that really has its path.
        HostRoutes<T> real = hasAliases ? routesOfHost(withoutAliases, request) : null;
        if (real != null) {
            conflicts(real, readings, routed, chosen).stream()
                    .filter(Objects::nonNull)
                    .forEach(others::add);
        }
        Set<T> targets = new LinkedHashSet<>();
        for (Route<T> other : others) {
            // A path without a route is denied too, with 404.
            if (chosen == null || other == null || !chosen.checks().containsAll(other.checks())) {
                return refused;
            }
            targets.add(other.target());
        }
        return new OtherReadings<>(false, List.copyOf(targets), List.of());
    }

    /** Whether the file's path, under a reading of the request's, belongs to a route with a check that the chosen one lacks. */
    boolean isGuarded(OwnPath file, RouteRequest routed, @Nullable Route<T> matched, @Nullable Collection<T> passed) {
        RequestHead request = routed.head();
        HostRoutes<T> routes = routesOfHost(withAliases, request);
        if (routes == null || !routes.anyGuarded()) {
            return false;
        }
        List<GuardClaim<T>> claims = claims(routed, matched);
        Route<T> chosen = matched == null || claims.isEmpty() ? matched : passing(matched, claims);
        int start = request.pathStart();
        String path = new String(request.bytes(), start, request.pathEnd() - start, ISO_8859_1);
        if (file.kind() == OwnPath.Kind.TARGET) {
            List<String> readings = PathReadings.of(file.text());
            return readings.isEmpty()
                    || readings.stream()
                            .flatMap(reading -> owners(routes, reading, routed, chosen).stream())
                            .distinct()
                            .anyMatch(other -> guards(other, file, path.startsWith("/") ? path : "/", routed, chosen));
        }
        for (String reading : PathReadings.isPlain(request.bytes(), start, request.pathEnd())
                ? List.of(path)
                : PathReadings.of(path)) {
            for (Route<T> other : owners(routes, file.resolve(reading), routed, chosen)) {
                if (guards(other, file, reading, routed, chosen)) {
                    return true;
                }
                if (passed != null && other != null && other.guarded() && !alsoMatches(other, reading, routed)) {
                    passed.add(other.target());
                }
            }
        }
        return false;
    }

    /** The routes that a direct request for this path could take, if they conflict with the chosen one. */
    private List<@Nullable Route<T>> owners(
            HostRoutes<T> routes, String path, RouteRequest routed, @Nullable Route<T> chosen) {
        routed.ownPath = path;
        List<@Nullable Route<T>> found = conflicts(routes, List.of(path), routed, chosen);
        routed.ownPath = null;
        return found;
    }

    private boolean guards(
            @Nullable Route<T> other, OwnPath file, String requested, RouteRequest routed, @Nullable Route<T> chosen) {
        return other != null
                && (chosen == null || file.needsMore(other, chosen))
                && !alsoMatches(other, requested, routed);
    }

    /** If so, the route that has won is an exception from this one, as /login is from a guarded catch-all. */
    private boolean alsoMatches(Route<T> route, String reading, RouteRequest routed) {
        HostRoutes<T> alone = routesOfHost(new Hosts<>(List.of(route), rules), routed.head());
        return alone != null && match(alone, reading, routed) != null;
    }

    private @Nullable HostRoutes<T> routesOfHost(Hosts<T> hosts, RequestHead request) {
        if (!hasIrregularHost(request)) {
            return hosts.find(request.bytes(), request.hostStart(), request.hostEnd());
        }
        byte[] host = HostSpelling.ipv6(request.bytes(), request.hostStart(), request.hostEnd());
        return hosts.find(host, 0, host.length);
    }

    /** The routes of the readings that conflict with the chosen one; null for a reading without a route. */
    private List<@Nullable Route<T>> conflicts(
            HostRoutes<T> routes, List<String> readings, RouteRequest request, @Nullable Route<T> chosen) {
        List<@Nullable Route<T>> found = new ArrayList<>();
        for (String reading : readings) {
            String decoded = PathReadings.decodeUnreserved(reading);
            Route<T> other = match(routes, decoded, request);
            if (conflict(chosen, other)) {
                found.add(other);
            }
            addClaims(routes, request, chosen, other, found);
            // RFC 3986 makes /%61 and /a the same path. The undecoded one counts only if it is the guarded one.
            Route<T> undecoded = decoded.equals(reading) ? null : match(routes, reading, request);
            if (undecoded != null && undecoded.guarded() && conflict(chosen, undecoded)) {
                found.add(undecoded);
            }
        }
        return found;
    }

    /** Adds the guards that cover the reading which the request looks at, and which {@code other} matches. */
    @SuppressWarnings("ReferenceEquality")
    private void addClaims(
            HostRoutes<T> routes,
            RouteRequest request,
            @Nullable Route<T> chosen,
            @Nullable Route<T> other,
            List<@Nullable Route<T>> found) {
        if (chosen == null || chosen.scope() == null || other == null) {
            return;
        }
        // A route with other backends says nothing about what the chosen one's do with this reading.
        boolean decides = request.ownPath() != null
                || other.scope() == chosen.scope()
                || other.scope().sharesBackends(chosen.scope());
        List<GuardClaim<T>> claims = cover.claims(routes, request, decides ? other : chosen);
        for (int i = 0; i < claims.size(); i++) {
            if (conflict(chosen, claims.get(i).guarded())) {
                found.add(claims.get(i).guarded());
            }
        }
    }

    private boolean hasIrregularHost(RequestHead request) {
        return hasHosts && !HostSpelling.isRegular(request.bytes(), request.hostStart(), request.hostEnd());
    }

    private @Nullable Route<T> match(HostRoutes<T> routes, String reading, RouteRequest request) {
        request.lookAtReading(reading, form);
        return routes.match(request);
    }

    private boolean conflict(@Nullable Route<T> one, @Nullable Route<T> other) {
        boolean guarded = (one != null && one.guarded()) || (other != null && other.guarded());
        return guarded && (one == null || other == null || !one.target().equals(other.target()));
    }
}

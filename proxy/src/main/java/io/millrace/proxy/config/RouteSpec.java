package io.millrace.proxy.config;

/** The keys of a route. */
final class RouteSpec {
    static final Key<Values> MATCH = Key.section(
            "match",
            MatchSpec.SECTION,
            "Conditions that a request must meet; for tls, only host, which matches the server name. Omit to match"
                    + " everything");
    static final Key<String> POOL = Key.optional(
            "pool",
            Scalars.name("a pool"),
            "none",
            "Pool that serves matching traffic; required unless the route has another action");

    static final Key<String> NAME = Key.optional(
            "name",
            Scalars.name("a route"),
            "from match",
            "Name of the route in logs and metrics, unique within its listener");

    static final Section SECTION = new Section(PolicySpec.withRouteKeys(NAME, MATCH, POOL));

    private RouteSpec() {}

    static RouteConfig build(Values route) {
        return new RouteConfig(
                MatchSpec.build(route.of(MATCH)), route.of(NAME), route.of(POOL), PolicySpec.routePolicies(route));
    }
}

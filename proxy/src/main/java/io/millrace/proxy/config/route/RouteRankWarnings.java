package io.millrace.proxy.config.route;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Warns of routes that lose their requests to one that is tried first, however specific they are. */
@NullMarked
record RouteRankWarnings(
        List<RouteConfig> routes, List<Located<Values>> written, ComparisonBudget budget, Reading reading) {

    /** In file order: the routes whose requests an earlier one takes all. */
    void warnOfUnreachable() {
        Map<String, List<Integer>> byHost = new HashMap<>();
        for (int i = 0; i < routes.size(); i++) {
            reading.pace();
            int route = i;
            List<String> hosts =
                    match(route).hosts().isEmpty() ? List.of("") : match(route).hosts();
            RouteWarnings.hostAndLessSpecific(hosts.get(0))
                    .flatMap(host -> byHost.getOrDefault(host, List.of()).stream())
                    .takeWhile(earlier -> budget.tryTake(1))
                    .filter(earlier -> MatchCoverage.covers(match(earlier), match(route), budget)
                            && budget.imply(conditions(route), conditions(earlier)))
                    .min(Integer::compare)
                    .ifPresent(earlier -> reading.warn(
                            written.get(route).spot(),
                            "this route can never match: " + name(earlier)
                                    + " takes its requests, because it comes first"));
            hosts.forEach(host ->
                    byHost.computeIfAbsent(host, unseen -> new ArrayList<>()).add(route));
        }
    }

    /** In the default order: the protected routes whose requests of one scheme go to an open route. */
    void warnOfSchemes() {
        for (Scheme scheme : Scheme.values()) {
            List<Integer> ofScheme = IntStream.range(0, routes.size())
                    .filter(route -> match(route).scheme() == scheme)
                    .boxed()
                    .toList();
            for (int route = 0; route < routes.size() && !ofScheme.isEmpty(); route++) {
                if (match(route).scheme() == null && routes.get(route).isProtected(Policies.NONE)) {
                    warnOfScheme(route, scheme, ofScheme);
                }
            }
        }
    }

    private void warnOfScheme(int guarded, Scheme scheme, List<Integer> ofScheme) {
        List<Integer> rivals = ofScheme.stream()
                .takeWhile(rival -> budget.tryTake(1))
                .filter(rival -> MatchCoverage.covers(match(rival), match(guarded), budget)
                        && budget.tryTake(
                                conditions(guarded).size() * conditions(rival).size())
                        && conditions(guarded).and(conditions(rival)) != null)
                .toList();
        if (!rivals.isEmpty()
                && budget.tryTake(1)
                && rivals.stream().allMatch(rival -> RouteWarnings.exposes(routes.get(rival), routes.get(guarded)))) {
            reading.warn(
                    written.get(guarded).spot(),
                    scheme.word() + " requests bypass this protected route: " + name(rivals.get(0))
                            + " is tried first, because it has a scheme; give this route that scheme too, or use"
                            + " route-order: file");
        }
    }

    private MatchConfig match(int route) {
        return routes.get(route).match();
    }

    private RouteConditions conditions(int route) {
        return RouteConditions.of(match(route));
    }

    private String name(int route) {
        return RouteWarnings.name(written.get(route).spot(), reading);
    }
}

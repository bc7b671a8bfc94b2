package io.millrace.proxy.config.route;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Warns of routes that lose their requests to one that is tried first, however specific they are. */
@NullMarked
record RouteRankWarnings(
        List<RouteConfig> routes, List<Located<Values>> written, ComparisonBudget budget, Reading reading) {

    /** In file order: the routes whose requests an earlier one takes all. */
    void addUnreachable(Map<Integer, String> warnings) {
        Map<String, List<Integer>> byHost = new HashMap<>();
        for (int i = 0; i < routes.size(); i++) {
            reading.pace();
            int route = i;
            List<String> hosts =
                    match(route).hosts().isEmpty() ? List.of("") : match(route).hosts();
            hostAndLessSpecific(hosts.get(0))
                    .flatMap(host -> byHost.getOrDefault(host, List.of()).stream())
                    .takeWhile(earlier -> budget.tryTake(1))
                    .filter(earlier -> MatchCoverage.covers(match(earlier), match(route), budget)
                            && budget.imply(conditions(route), conditions(earlier)))
                    .min(Integer::compare)
                    .ifPresent(earlier -> warnings.put(
                            route,
                            "this route can never match: " + name(earlier)
                                    + " takes its requests, because it comes first"));
            hosts.forEach(host ->
                    byHost.computeIfAbsent(host, unseen -> new ArrayList<>()).add(route));
        }
    }

    private static Stream<String> hostAndLessSpecific(String host) {
        List<String> hosts = new ArrayList<>(List.of(host, ""));
        for (int dot = host.indexOf('.'); dot >= 0; dot = host.indexOf('.', dot + 1)) {
            hosts.add("*" + host.substring(dot));
        }
        return hosts.stream().distinct();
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

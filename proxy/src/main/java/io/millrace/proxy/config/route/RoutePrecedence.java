package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.RouteConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one host in the order in which the route table tries them. Unlike that table, it is asked about all
 * requests that meet some conditions. {@code RouteWarningsTest} compares the two.
 */
@NullMarked
final class RoutePrecedence {

    private final Map<String, List<RouteEntry>> byPath = new HashMap<>();
    private final List<RouteEntry> regexes = new ArrayList<>();
    private final ComparisonBudget budget;

    /** The entries come in file order. */
    RoutePrecedence(List<RouteEntry> entries, List<RouteConfig> routes, ComparisonBudget budget) {
        this.budget = budget;
        Map<String, Integer> unconditional = new HashMap<>();
        for (RouteEntry entry : entries) {
            if (entry.regex() == null) {
                byPath.computeIfAbsent(entry.path(), path -> new ArrayList<>(1)).add(entry);
            } else {
                regexes.add(entry);
                if (entry.conditions().isEmpty()) {
                    unconditional.putIfAbsent(entry.path(), entry.route());
                }
            }
        }
        // Conditions come first, and the prefix / comes before a route without a path.
        Comparator<RouteEntry> samePath =
                Comparator.comparingInt(entry -> !entry.conditions().isEmpty()
                        ? 0
                        : routes.get(entry.route()).match().paths().isEmpty() ? 2 : 1);
        byPath.values().forEach(same -> same.sort(samePath));
        regexes.sort(Comparator.<RouteEntry>comparingInt(
                        entry -> Math.min(entry.route(), unconditional.getOrDefault(entry.path(), entry.route())))
                .thenComparing(samePath));
    }

    /** An entry of another route that takes all requests of {@code entry} with these conditions, if there is one. */
    @Nullable
    RouteEntry shadow(RouteEntry entry, RouteConditions conditions) {
        // Only expressions are compared with these.
        List<String> paths = regexes.isEmpty() ? List.of() : probes(entry);
        for (RouteEntry earlier : entry.regex() == null ? byPath.getOrDefault(entry.path(), List.of()) : regexes) {
            if (earlier.equals(entry) || !budget.tryTake(1)) {
                break;
            }
            if (earlier.route() != entry.route()
                    && budget.imply(conditions, earlier.conditions())
                    && (earlier.path().equals(entry.path()) || budget.matches(earlier, paths))) {
                return earlier;
            }
        }
        return entry.regex() == null && !entry.isExact() ? first(regexes, paths, conditions) : null;
    }

    /** Paths so unlike each other that an expression which matches them all is taken to match all of the entry's. */
    private static List<String> probes(RouteEntry entry) {
        Pattern regex = entry.regex();
        String stem = regex == null ? entry.path() + "/" : PathRegexes.stem(regex);
        Stream<String> below = Stream.of("", "a", "0", "Z9/-_~%20;=@!+,:/b.c/" + "q".repeat(40))
                .map(stem::concat);
        return Stream.concat(Stream.of(entry.path()).filter(path -> regex == null && !path.isEmpty()), below)
                .toList();
    }

    private @Nullable RouteEntry first(List<RouteEntry> entries, List<String> paths, RouteConditions conditions) {
        for (int i = 0; i < entries.size() && budget.tryTake(1); i++) {
            RouteEntry entry = entries.get(i);
            if (budget.imply(conditions, entry.conditions()) && budget.matches(entry, paths)) {
                return entry;
            }
        }
        return null;
    }
}

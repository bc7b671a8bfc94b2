package io.millrace.proxy.node;

import com.google.re2j.Pattern;
import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.ListenerLimits;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.traffic.guard.ConfiguredScope;
import io.millrace.proxy.traffic.guard.PathGlobs;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.RequestConditions;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteRules;
import io.millrace.proxy.traffic.route.RouteScope;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds the route table of a listener, for the data path and for {@code check --explain}. */
@NullMarked
public final class RouteTables {

    private RouteTables() {}

    /** {@code compile} is called once for each route, however many hosts and paths it has. */
    public static <T> RouteTable<T> of(ListenerConfig listener, FilePresence files, Function<RouteConfig, T> compile) {
        return of(listener, files, compile, conditions(listener, files));
    }

    /** The same with other conditions; {@code conditions} gets a route and the part of its match to test, and returns null for none. */
    public static <T> RouteTable<T> of(
            ListenerConfig listener,
            FilePresence files,
            Function<RouteConfig, T> compile,
            BiFunction<RouteConfig, MatchConfig, @Nullable Predicate<RouteRequest>> conditions) {
        return new Builder<T>()
                .build(
                        listener.routeOrder(),
                        listener.routes().stream()
                                .map(route -> new Entry<>(listener, route, files, compile.apply(route), conditions))
                                .toList());
    }

    static <T> Entry<T> entry(ListenerConfig listener, RouteConfig route, FilePresence files, T target) {
        return new Entry<>(listener, route, files, target, conditions(listener, files));
    }

    private static BiFunction<RouteConfig, MatchConfig, @Nullable Predicate<RouteRequest>> conditions(
            ListenerConfig listener, FilePresence files) {
        return (route, match) -> RequestConditions.of(match, listener.routeOrder(), files);
    }

    /** What a table needs of one route, whatever its position. */
    static final class Entry<T> {
        private final RouteConfig route;
        private final List<Route<T>> ways = new ArrayList<>(1);
        private final boolean testsScheme;
        private final boolean testsHost;
        private final boolean testsMethod;
        private final boolean exempt;

        /** One of 64 bits for each host, to pass over most entries quickly. */
        private long hostBits;

        private int rank;

        private Entry(
                ListenerConfig listener,
                RouteConfig route,
                FilePresence files,
                T target,
                BiFunction<RouteConfig, MatchConfig, @Nullable Predicate<RouteRequest>> conditions) {
            this.route = route;
            MatchConfig match = route.match();
            testsScheme = match.scheme() != null;
            testsHost = anyPart(
                    match,
                    each -> !each.hosts().isEmpty() || !each.hostRegexes().isEmpty());
            testsMethod = anyPart(match, each -> !each.methods().isEmpty());

            boolean fileOrder = listener.routeOrder() == RouteOrder.FILE;
            boolean guarded = route.isProtected(listener.policies());
            Predicate<RouteRequest> aliases = aliasCondition(match, guarded, listener.routeOrder(), files);
            Set<Object> checks = route.checks(listener.policies());
            Set<Object> pageChecks = route.pageChecks();
            exempt = route.isExempt(listener.policies());
            boolean wildcards = guarded && match.hasAsterisk() && route.isProtected(Policies.NONE);
            Predicate<RouteRequest> common =
                    conditions.apply(route, wildcards ? match.withPaths(List.of(), List.of(), List.of()) : match);
            Function<MatchConfig, Predicate<RouteRequest>> compiler = compiler(match, files);
            for (String host : orAny(match.hosts())) {
                hostBits |= bitsOf(host);
                for (Pattern regex : orAny(fileOrder ? List.of() : match.pathRegexes())) {
                    for (String path : orAny(fileOrder ? List.of() : match.paths())) {
                        MatchConfig own = only(match, path, regex);
                        RouteScope scope = new ConfiguredScope(route, listener.policies(), own, compiler);
                        boolean glob = wildcards && own.hasAsterisk();
                        ways.add(new Route<>(
                                host,
                                glob && path != null ? directoryBeforeAsterisk(path) : path,
                                regex,
                                glob ? withGlobs(own, common) : common,
                                aliases,
                                0,
                                guarded,
                                checks,
                                pageChecks,
                                scope,
                                target));
                    }
                }
            }
        }

        /** It runs on a worker, which must not wait for the first check of a file. */
        private static Function<MatchConfig, Predicate<RouteRequest>> compiler(MatchConfig match, FilePresence files) {
            if (!anyPart(match, part -> part.file() != null)) {
                return part -> RequestConditions.all(part, files);
            }
            Map<Path, BooleanSupplier> watched = new HashMap<>();
            match.withExclusions()
                    .map(MatchConfig::file)
                    .filter(Objects::nonNull)
                    .forEach(file -> watched.put(file, files.of(file)));
            return part -> RequestConditions.all(part, file -> Objects.requireNonNull(watched.get(file)));
        }

        private static MatchConfig only(MatchConfig match, @Nullable String path, @Nullable Pattern regex) {
            if (path != null && match.paths().size() > 1) {
                return match.withPaths(List.of(path));
            }
            return regex != null && match.pathRegexes().size() > 1 ? match.withPathRegexes(List.of(regex)) : match;
        }

        /** In the default order, a path with wildcards ranks as this prefix with a condition. */
        private static String directoryBeforeAsterisk(String path) {
            return path.substring(path.indexOf('/'), path.lastIndexOf('/', path.indexOf('*')) + 1);
        }

        private static Predicate<RouteRequest> withGlobs(MatchConfig match, @Nullable Predicate<RouteRequest> others) {
            Predicate<RouteRequest> globs = PathGlobs.asWritten(match)::matches;
            return others == null ? globs : globs.and(others);
        }

        private static boolean anyPart(MatchConfig match, Predicate<MatchConfig> test) {
            return match.not().isEmpty()
                    ? test.test(match)
                    : match.withExclusions().anyMatch(test);
        }

        private static long bitsOf(@Nullable String host) {
            return 1L << Objects.hashCode(host);
        }

        private void rank(int next) {
            rank = next;
            ways.replaceAll(way -> way.withRank(next));
        }

        RouteConfig route() {
            return route;
        }
    }

    /** Builds the tables of one listener. Most changes edit the last table. For that, ranks in file order have gaps. */
    static final class Builder<T> {
        /** Leaves room for routes before and after a new one. */
        private static final int MAX_RANK_STEP = 64;

        private final List<Entry<T>> entries = new ArrayList<>();
        private @Nullable RouteTable<T> table;
        private int testingScheme;
        private int testingHost;
        private int testingMethod;
        private int exempt;

        RouteTable<T> build(RouteOrder order, List<Entry<T>> next) {
            ListDiff edit = ListDiff.byIdentity(entries, next);
            if (table != null && edit.isEmpty()) {
                return table;
            }
            List<Entry<T>> removed = edit.removed(entries);
            List<Entry<T>> added = edit.added(next);
            boolean hadScheme = testingScheme > 0;
            added.forEach(entry -> count(entry, 1));
            removed.forEach(entry -> count(entry, -1));
            boolean fileOrder = order == RouteOrder.FILE;
            // All routes have the path form of their listener.
            PathView form = next.isEmpty()
                    ? PathView.NORMALIZED
                    : TargetConditions.view(next.get(0).route.match());
            RouteRules rules =
                    new RouteRules(fileOrder, form, testingHost > 0, fileOrder && testingMethod > 0, exempt > 0);
            RouteTable<T> previous = table;
            table = null;
            if (previous != null && fileOrder) {
                // A route that has moved gets another rank.
                List<Route<T>> gone = ways(removed);
                table = rankInserted(next, edit.addedIndexes())
                        ? previous.editedOrNull(gone, ways(added), rules)
                        : null;
            } else if (previous != null && hadScheme == (testingScheme > 0)) {
                Set<String> hosts = new HashSet<>();
                Stream.concat(ways(removed).stream(), ways(added).stream()).forEach(way -> hosts.add(way.host()));
                List<Route<T>> gone = waysOf(hosts, entries);
                added.forEach(entry -> entry.rank(rankByScheme(entry)));
                table = previous.editedOrNull(gone, waysOf(hosts, next), rules);
            }
            entries.clear();
            entries.addAll(next);
            if (table == null) {
                rankAll(fileOrder);
                table = new RouteTable<>(ways(entries), rules, previous);
            }
            return table;
        }

        private void count(Entry<T> entry, int step) {
            testingScheme += entry.testsScheme ? step : 0;
            testingHost += entry.testsHost ? step : 0;
            testingMethod += entry.testsMethod ? step : 0;
            exempt += entry.exempt ? step : 0;
        }

        /** Returns false if a gap is full. */
        private boolean rankInserted(List<Entry<T>> next, BitSet inserted) {
            for (int start = inserted.nextSetBit(0); start >= 0; ) {
                int end = inserted.nextClearBit(start);
                int rank = start == 0 ? 0 : next.get(start - 1).rank;
                int above = end == next.size() ? Integer.MAX_VALUE : next.get(end).rank;
                int step = Math.min(MAX_RANK_STEP, (above - rank) / (end - start + 1));
                if (step <= 0) {
                    return false;
                }
                for (Entry<T> entry : next.subList(start, end)) {
                    rank += step;
                    entry.rank(rank);
                }
                start = inserted.nextSetBit(end);
            }
            return true;
        }

        private void rankAll(boolean fileOrder) {
            int gap = Integer.MAX_VALUE / (entries.size() + 2);
            for (int position = 0; position < entries.size(); position++) {
                Entry<T> entry = entries.get(position);
                entry.rank(fileOrder ? (position + 1) * gap : rankByScheme(entry));
            }
        }

        private int rankByScheme(Entry<T> entry) {
            return testingScheme > 0 && !entry.testsScheme ? 1 : 0;
        }

        private List<Route<T>> ways(List<Entry<T>> of) {
            List<Route<T>> ways = new ArrayList<>();
            of.forEach(entry -> ways.addAll(entry.ways));
            return ways;
        }

        private List<Route<T>> waysOf(Set<String> hosts, List<Entry<T>> of) {
            long bits = hosts.stream().mapToLong(Entry::bitsOf).reduce(0, (one, other) -> one | other);
            List<Route<T>> ways = new ArrayList<>();
            for (Entry<T> entry : of) {
                if ((entry.hostBits & bits) != 0) {
                    entry.ways.stream()
                            .filter(way -> hosts.contains(way.host()))
                            .forEach(ways::add);
                }
            }
            return ways;
        }
    }

    private static @Nullable Predicate<RouteRequest> aliasCondition(
            MatchConfig match, boolean guarded, RouteOrder order, FilePresence files) {
        if (!guarded && match.not().isEmpty()) {
            return null;
        }
        if (guarded && order != RouteOrder.FILE) {
            // The table has its paths, and finds their aliases itself.
            return null;
        }
        MatchConfig withAliases = guarded
                ? TargetConditions.withAliases(match)
                : match.withNot(
                        match.not().stream().map(TargetConditions::withAliases).toList());
        return withAliases.equals(match) ? null : RequestConditions.of(withAliases, order, files);
    }

    /** The limits under which the listener parses a request before it is routed. */
    public static HeadRules headRules(ListenerConfig listener) {
        ListenerLimits limits = listener.limits();
        return new HeadRules(
                limits.headBytes(),
                limits.targetBytes(),
                limits.fields(),
                underscoreNames(listener),
                listener.strictHost());
    }

    private static UnderscoreNames underscoreNames(ListenerConfig listener) {
        return switch (listener.underscoreNames()) {
            case DROP -> UnderscoreNames.DROP;
            case REFUSE -> UnderscoreNames.REFUSE;
            case ALLOW -> UnderscoreNames.ALLOW;
            case AUTO -> UnderscoreNames.AUTO;
        };
    }

    /** In a {@link Route}, null stands for any. */
    private static <V> List<V> orAny(List<V> values) {
        return values.isEmpty() ? Collections.singletonList(null) : values;
    }
}

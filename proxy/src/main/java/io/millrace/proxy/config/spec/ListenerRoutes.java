package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.route.ComparisonBudget;
import io.millrace.proxy.config.route.RouteWarnings;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The routes of one listener in one reading, and the selection of them that is compared and built.
 *
 * <p>Routes affect each other only through a common host or name: as duplicates, in their labels and wildcards, or by
 * taking each other's requests. So the selection has the new routes, those with a warning, and all that share a host
 * with one of these or with a removed one. The others keep what the last valid reading made of them.
 */
@NullMarked
final class ListenerRoutes {
    private static final List<String> ANY_HOST = List.of("");

    /** Routes with several hosts can form long chains. */
    private static final int MAX_ROUNDS = 4;

    /**
     * What a valid reading leaves for the next.
     *
     * @param withPolicies the positions of the routes that are not {@linkplain RouteSpec#isPlain plain}
     * @param warned the routes that have a warning
     */
    record Note(
            @Nullable RouteOrder order,
            @Nullable PathForm form,
            List<Located<Values>> written,
            List<RouteConfig> built,
            long entries,
            BitSet withPolicies,
            List<RouteConfig> warned) {
        static final Note NONE = new Note(null, null, List.of(), List.of(), 0, new BitSet(), List.of());
    }

    private final Values listener;
    private final RouteOrder order;
    private final Note before;
    private final List<Located<Values>> written;
    private final ListDiff edit;

    /** Null where a route is new, until it is built. */
    private final List<@Nullable RouteConfig> routes;

    private final BitSet withPolicies;

    private final BitSet selected = new BitSet();
    private final BitSet warned = new BitSet();
    private List<RouteConfig> built = List.of();
    private Map<Integer, String> unreachable = Map.of();

    /** @param note null unless the reading has no problem so far */
    ListenerRoutes(Values listener, @Nullable Note note) {
        this.listener = listener;
        order = listener.of(RouteSpec.ORDER);
        PathForm form = listener.of(RouteSpec.PATH_FORM);
        // In that combination, one route can turn off the warnings of all.
        boolean byHost = form != PathForm.DECODED || order == RouteOrder.FILE;
        before = note != null && byHost && note.order() == order && note.form() == form ? note : Note.NONE;
        List<Located<Values>> items = listener.items(ListenerSpec.ROUTES);
        written = before.written().isEmpty() ? CrossChecks.present(items) : items;
        edit = ListDiff.byIdentity(before.written(), written);
        routes = new ArrayList<>(before.built());
        edit.carryInPlace(routes, _ -> null);
        withPolicies = edit.carryBits(
                before.withPolicies(),
                position -> !RouteSpec.isPlain(written.get(position).value()));
        selected.or(edit.addedIndexes());
        if (selected.cardinality() < routes.size() && !selectRelated()) {
            selectAll();
        }
    }

    /** Returns false if it gives up. */
    private boolean selectRelated() {
        Set<String> keys = new HashSet<>();
        for (Located<Values> added : inserted()) {
            Values route = added.value();
            List<String> hosts = MatchSpec.build(route.of(RouteSpec.MATCH), listener.of(RouteSpec.PATH_FORM))
                    .hosts();
            addKeys(hosts, route.of(RouteSpec.NAME), keys);
        }
        edit.removed(before.built()).forEach(route -> addKeys(route.match().hosts(), route.name(), keys));
        if (order == RouteOrder.FILE && keys.stream().anyMatch(ListenerRoutes::isGeneral)) {
            return false;
        }
        before.warned().forEach(route -> addKeys(route.match().hosts(), null, keys));
        for (int round = 0, known = 0; known < keys.size(); round++) {
            if (round == MAX_ROUNDS) {
                return false;
            }
            known = keys.size();
            for (int i = selected.nextClearBit(0); i < routes.size(); i = selected.nextClearBit(i + 1)) {
                RouteConfig route = Objects.requireNonNull(routes.get(i));
                if (isRelated(route, keys)) {
                    selected.set(i);
                    keys.addAll(route.match().hosts());
                }
            }
        }
        return true;
    }

    /** A name can be the label that another route gets from its host. */
    private static void addKeys(List<String> hosts, @Nullable String name, Set<String> keys) {
        keys.addAll(hosts.isEmpty() ? ANY_HOST : hosts);
        if (name != null) {
            keys.add(name);
        }
    }

    /** In file order, a route for many hosts can take the requests of a route for one. */
    private boolean isRelated(RouteConfig route, Set<String> keys) {
        List<String> hosts =
                route.match().hosts().isEmpty() ? ANY_HOST : route.match().hosts();
        for (int i = 0; i < hosts.size(); i++) {
            if (keys.contains(hosts.get(i)) || (order == RouteOrder.FILE && isGeneral(hosts.get(i)))) {
                return true;
            }
        }
        return route.name() != null && keys.contains(route.name());
    }

    private static boolean isGeneral(String host) {
        return host.isEmpty() || host.charAt(0) == '*';
    }

    void selectAll() {
        selected.set(0, routes.size());
    }

    List<Located<Values>> all() {
        return written;
    }

    List<Located<Values>> inserted() {
        return edit.added(written);
    }

    /** Those with a policy, or with another action than a pool. */
    List<Located<Values>> withPolicies() {
        return at(withPolicies);
    }

    /** Those whose own rules must be checked. The check of a policy may look at files. */
    List<Located<Values>> due() {
        BitSet due = (BitSet) withPolicies.clone();
        due.or(edit.addedIndexes());
        return at(due);
    }

    List<Located<Values>> selection() {
        return at(selected);
    }

    private List<Located<Values>> at(BitSet positions) {
        return positions.stream().mapToObj(written::get).toList();
    }

    private List<RouteConfig> builtSelection() {
        return selected.stream().mapToObj(built::get).toList();
    }

    /** The number of entries in the route table. */
    long entries() {
        return before.entries() + entries(edit.added(written)) - entries(edit.removed(before.written()));
    }

    private long entries(List<Located<Values>> list) {
        return list.stream()
                .mapToLong(route -> MatchSpec.entries(route.value().of(RouteSpec.MATCH), order))
                .sum();
    }

    /** For a file without problems. */
    List<RouteConfig> build() {
        List<RouteConfig> fresh = RouteSpec.buildAll(listener, selection());
        if (written.isEmpty()) {
            return fresh;
        }
        boolean same = edit.isEmpty();
        int next = 0;
        for (int position : selected.stream().toArray()) {
            RouteConfig route = fresh.get(next++);
            if (!route.equals(routes.get(position))) {
                routes.set(position, route);
                same = false;
            }
        }
        built = same ? before.built() : List.copyOf(routes);
        return built;
    }

    /** Finds the selected routes that can never match. */
    void compare(ComparisonBudget budget, Reading reading) {
        unreachable = RouteWarnings.find(builtSelection(), selection(), order, budget, reading);
    }

    void warnOfUnreachable(Reading reading) {
        int[] positions = selected.stream().toArray();
        unreachable.forEach((index, warning) -> {
            reading.warn(written.get(positions[index]).spot(), warning);
            warned.set(positions[index]);
        });
    }

    void warnOfAsterisks(Reading reading) {
        selected.stream()
                .filter(position -> WildcardPaths.warn(
                        built.get(position), written.get(position).value(), reading))
                .forEach(warned::set);
    }

    Note note() {
        return new Note(
                order,
                listener.of(RouteSpec.PATH_FORM),
                edit.isEmpty() ? before.written() : written,
                built,
                entries(),
                withPolicies,
                warned.stream().mapToObj(built::get).toList());
    }
}

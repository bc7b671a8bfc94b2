package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.route.ComparisonBudget;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How the routes and pools of a reading differ from those of the last valid one, so that the rules are checked only
 * where the result can differ. In a first reading, and in one that has a problem before the checks, everything is new.
 */
@NullMarked
final class Edits {
    /** What a valid reading leaves for the next. */
    private record Note(
            List<Located<Values>> pools,
            Set<Values> unsettledPools,
            Map<String, ListenerRoutes.Note> routes,
            long comparisonsLeft) {
        static final Note NONE = new Note(List.of(), Set.of(), Map.of(), ComparisonBudget.FULL);
    }

    private final Note before;
    private final List<Located<Values>> pools;
    private final ListDiff poolEdit;
    private final IdentityHashMap<Values, ListenerRoutes> routes = new IdentityHashMap<>();
    private Set<Values> unsettledPools = Set.of();

    private Edits(Values root, Reading reading) {
        Note note = reading.noteOrNull(Note.class);
        before = note == null || !reading.clean() ? Note.NONE : note;
        pools = CrossChecks.present(root.items(ConfigSpec.POOLS));
        poolEdit = ListDiff.byIdentity(before.pools(), pools);
    }

    static Edits of(Values root, Reading reading) {
        return reading.state(Edits.class, () -> new Edits(root, reading));
    }

    void checkPools(@Nullable String nodeZone, Reading reading) {
        BitSet added = poolEdit.addedIndexes();
        IntPredicate due = position -> added.get(position)
                || (!before.unsettledPools().isEmpty()
                        && before.unsettledPools().contains(pools.get(position).value()));
        unsettledPools = new PoolChecks(reading).check(pools, nodeZone, due);
    }

    /** Whether an unchanged route may name a pool that is not among these. */
    boolean losesPool(Set<String> names) {
        return poolEdit.removed(before.pools()).stream()
                .anyMatch(pool -> !names.contains(pool.value().of(PoolSpec.NAME)));
    }

    ListenerRoutes routesOf(Values listener) {
        String name = listener.of(ListenerSpec.NAME);
        return routes.computeIfAbsent(
                listener,
                _ -> new ListenerRoutes(
                        listener, name == null ? null : before.routes().get(name)));
    }

    /** Warns of the built routes, and leaves the note for the next reading. */
    void finish(List<Values> listeners, Reading reading) {
        List<ListenerRoutes> all = listeners.stream().map(this::routesOf).toList();
        // The last budget has paid for the routes that are left out now. If the rest is not enough, begin anew.
        ComparisonBudget budget = new ComparisonBudget(before.comparisonsLeft());
        for (ListenerRoutes each : all) {
            each.compare(budget, reading);
        }
        if (budget.left() < 0 && before.comparisonsLeft() != ComparisonBudget.FULL) {
            budget = new ComparisonBudget(ComparisonBudget.FULL);
            for (ListenerRoutes each : all) {
                each.selectAll();
                each.compare(budget, reading);
            }
        }
        all.forEach(each -> each.warnOfUnreachable(reading));
        all.forEach(each -> each.warnOfAsterisks(reading));
        Map<String, ListenerRoutes.Note> notes = new HashMap<>();
        listeners.forEach(listener ->
                notes.put(listener.of(ListenerSpec.NAME), routesOf(listener).note()));
        reading.leaveNote(
                Note.class,
                new Note(poolEdit.isEmpty() ? before.pools() : pools, unsettledPools, notes, budget.left()));
    }
}

package io.millrace.proxy.feature.importer.haproxy;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests that reach a point of the rules.
 *
 * @param written what the match of their route tests
 * @param taken the requests of earlier routes, which cannot get here
 */
@NullMarked
record RequestSet(List<Criterion> written, List<List<Criterion>> taken) {

    private static final int MAX_NARROWED = 64;

    static final RequestSet ALL = new RequestSet(List.of(), List.of());

    /** Whether every request that meets all of {@code known} meets all of {@code wanted}. */
    static boolean entails(List<Criterion> known, List<Criterion> wanted) {
        return wanted.stream().allMatch(one -> known.stream().anyMatch(fact -> fact.entails(one)));
    }

    static boolean areDisjoint(List<Criterion> first, List<Criterion> second) {
        return second.stream().anyMatch(one -> entails(first, List.of(one.negate())));
    }

    /** The requests that also meet a criterion; null if there are none. */
    @Nullable
    RequestSet and(Criterion criterion) {
        // Before narrowing: a split would leave an empty rest, whose 503 guards other spellings of its path.
        if (entails(written, List.of(criterion)) && !isImpossible(criterion)) {
            return this;
        }
        Criterion narrowed = criterion.values().size() < 2 || criterion.values().size() > MAX_NARROWED
                ? criterion
                : criterion.with(criterion.values().stream()
                        .filter(value -> !isImpossible(criterion.positive().with(List.of(value))))
                        .toList());
        if (narrowed.values().isEmpty() && !criterion.values().isEmpty()) {
            return criterion.negated() ? this : null;
        }
        if (isImpossible(narrowed)) {
            return null;
        }
        if (entails(written, List.of(narrowed)) || isImpossible(narrowed.negate())) {
            return this;
        }
        List<Criterion> kept =
                written.stream().filter(old -> !narrowed.entails(old)).toList();
        return new RequestSet(Condition.union(kept, List.of(narrowed)), taken);
    }

    @Nullable
    RequestSet andAll(List<Criterion> criteria) {
        RequestSet left = this;
        for (int i = 0; i < criteria.size() && left != null; i++) {
            left = left.and(criteria.get(i));
        }
        return left;
    }

    /** These requests, once an earlier route has taken those that meet all of the criteria. */
    RequestSet without(List<Criterion> criteria) {
        List<List<Criterion>> more = new ArrayList<>(taken);
        more.add(criteria);
        return new RequestSet(written, more);
    }

    private boolean isImpossible(Criterion criterion) {
        List<Criterion> both = Condition.union(written, List.of(criterion));
        return entails(written, List.of(criterion.negate())) || taken.stream().anyMatch(gone -> entails(both, gone));
    }
}

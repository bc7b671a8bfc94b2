package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.Allowance;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Admits routes and pools, and remembers them between translations, so that none displaces another. With the watched
 * objects they get half of the heap. Threading: one thread at a time.
 */
@NullMarked
public final class Budget {

    /** How a heap is divided. The items are the routes and certificates on all listeners. */
    public record Limits(long objectBytes, long routeBytes, long poolBytes, long items) {
        public static Limits ofHeap(long bytes) {
            return new Limits(
                    bytes / 8,
                    bytes / 16,
                    Math.min(bytes / 16 * 3, MAX_POOL_BYTES),
                    Math.min(bytes / 8 / ITEM_BYTES, MAX_ITEMS));
        }
    }

    /** A result with an estimate of its memory. */
    public interface Sized {
        long bytes();
    }

    /** Follows the size of a result without keeping the result. */
    private record SizeOf(Inputs.Query<? extends Sized> query) implements Inputs.Query<Long> {
        @Override
        public Long compute(Inputs inputs) {
            return query.compute(inputs).bytes();
        }
    }

    /** About 100,000 endpoints. This bounds the time of an update on a large heap. */
    private static final long MAX_POOL_BYTES = 400 << 20;

    /** What a listener adds to each route, mostly for statistics. */
    public static final long ITEM_BYTES = 2304;

    private static final int MAX_ITEMS = 400_000;

    private final Allowance routes;
    private final Allowance pools;
    private final Allowance items;
    private Set<Object> refused = new HashSet<>();
    private Set<Object> refusedBefore = Set.of();

    public Budget(Limits limits) {
        routes = new Allowance(limits.routeBytes());
        pools = new Allowance(limits.poolBytes());
        items = new Allowance(limits.items());
    }

    /** The routes of an object; null if they do not fit. */
    public <V extends Sized> @Nullable V admitRoutes(Inputs inputs, ObjectKey owner, Inputs.Query<V> query) {
        return admit(inputs, query, owner, bytes -> routes.resize(owner, owner.namespace(), bytes, false));
    }

    /** Null if the pool does not fit. It counts for the namespace of its first user. */
    public ServicePool.@Nullable Built admitPool(Inputs inputs, ObjectKey user, ServicePool pool) {
        return admit(
                inputs,
                pool,
                pool.name(),
                bytes -> pools.resize(pool.name(), user.namespace(), bytes, items.holds(user)));
    }

    /** Gives an admitted pool another size between two rounds. Returns false if that does not fit. */
    public boolean resizePool(ServicePool.Built next) {
        return pools.adjust(next.pool().name(), next.bytes());
    }

    /** Whether the last round has left anything out, so that each change must be weighed against it. */
    public boolean hasRefused() {
        return !refusedBefore.isEmpty();
    }

    /** Returns whether the number of its routes and certificates fits. */
    public boolean admitItems(Contribution contribution) {
        ObjectKey key = contribution.object().key();
        boolean fits = items.resize(
                key,
                key.namespace(),
                (long) contribution.routes().size()
                        + contribution.certificates().size(),
                false);
        if (!fits) {
            refused.add(key);
        }
        return fits;
    }

    private <V extends Sized> @Nullable V admit(
            Inputs inputs, Inputs.Query<V> query, Object holder, LongPredicate take) {
        boolean doubtful = refusedBefore.contains(holder) || refused.contains(holder);
        if (!doubtful || take.test(inputs.get(new SizeOf(query)))) {
            V result = inputs.get(query);
            if (take.test(result.bytes())) {
                return result;
            }
            inputs.forget(query);
        }
        refused.add(holder);
        return null;
    }

    /** Frees what the translation has not asked for. Returns whether something that it was refused may fit now. */
    public boolean endRound() {
        boolean freed = routes.sweep();
        freed |= pools.sweep();
        freed |= items.sweep();
        refusedBefore = refused;
        refused = new HashSet<>();
        return freed && !refusedBefore.isEmpty();
    }
}

package io.millrace.proxy.backend.pool;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a route holds: a pool as one configuration defines it, with the endpoints that discovery and DNS report now.
 *
 * <p>A reload that changes the pool makes a new reference, so that routes and servers switch together.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class PoolRef {
    private volatile @Nullable Pool current;
    private volatile boolean replaced;

    PoolRef() {}

    /** Read it once for each pick, because positions are valid within one version only. */
    public Pool get() {
        return requireNonNull(current);
    }

    void set(Pool version) {
        current = version;
    }

    /** Whether a reload has changed or removed the pool. Its last version gets no more health decisions. */
    boolean replaced() {
        return replaced;
    }

    void markReplaced() {
        replaced = true;
    }
}

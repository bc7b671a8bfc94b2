package io.millrace.proxy.control;

import io.millrace.proxy.config.Config;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link FeaturePart} with state that a reload may discard, and that a rollback or a guard's revert restores.
 *
 * <p>Threading: any thread but a worker, one call at a time. The node's own lock is not held.
 */
@NullMarked
public interface RollbackPart {
    /** How long a checkpoint is kept. Longer than any guard window. */
    long KEPT_MINUTES = 15;

    /** Called before a reload of a changed file, while the configuration to return to is still active. */
    Saved checkpoint();

    /** What a reload to {@code next} would discard, as notes for its preview. It may run beside the other calls. */
    default List<String> losses(Config next) {
        return List.of();
    }

    /** What the part keeps for one rollback. */
    interface Saved {
        /**
         * Must not fail. Called once: after the rollback, a refused reload, the next change, or 15 minutes. The next change
         * takes its checkpoint and is applied first. Not called when the node stops.
         */
        void discard();
    }
}

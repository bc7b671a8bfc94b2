package io.millrace.proxy.feature.drill;

import org.jspecify.annotations.NullMarked;

/**
 * Follows the drills of one node. Calls alternate, and never overlap.
 *
 * <p>Threading: called under the lock of the node's decisions, never on a worker or the health loop. It must be quick.
 */
@NullMarked
public interface DrillListener {

    /**
     * Called just before the targets fail on this node.
     *
     * @param resumed whether the drill was running before this node started, so that the targets never had traffic
     */
    void onStarted(Drill drill, boolean resumed);

    /** Called just before the rollback begins on this node. It is not called when the node shuts down. */
    void onEnded(Drill drill, DrillEnd end);
}

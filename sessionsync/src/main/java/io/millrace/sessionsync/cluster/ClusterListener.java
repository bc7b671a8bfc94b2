package io.millrace.sessionsync.cluster;

import java.util.Collection;

/**
 * What an engine tells.
 *
 * <p>Threading: the one thread of replication, so that an engine with threads of its own hands over through a bounded queue.
 * <br>Time: steady nanoseconds and wall milliseconds of this node.
 */
public interface ClusterListener {

    /**
     * The members that are reachable now, but for this node: after one came or went, after a partition and after its end. One with
     * a known name and another incarnation has restarted.
     */
    void onMembers(Collection<Member> others, long nowNanos);

    /** Frames to a member take another path from now on. Those on the old one may be lost. */
    default void onPathChanged(Member member) {}

    /** Whether the member of this name has announced that another process takes its place in a moment. */
    default boolean awaitsSuccessor(String name) {
        return false;
    }

    /** A frame came from a member that the engine has authenticated. The bytes are read before this returns. */
    void onFrame(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis);
}

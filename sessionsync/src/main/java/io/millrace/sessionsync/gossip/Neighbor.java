package io.millrace.sessionsync.gossip;

import io.millrace.sessionsync.cluster.Member;
import org.jspecify.annotations.NullMarked;

/** A node that this one hears directly. Times are those of the {@link Router}'s clock. */
@NullMarked
final class Neighbor {

    private final Member member;
    private final GossipTiming timing;
    private long silentAtMillis;
    private long deadAtMillis;
    private boolean needsTopology = true;
    private long digest;
    private long inSyncAtMillis;

    Neighbor(Member member, GossipTiming timing) {
        this.member = member;
        this.timing = timing;
    }

    Member member() {
        return member;
    }

    void onFrame(long nowMillis) {
        silentAtMillis = nowMillis + timing.silentMillis();
        deadAtMillis = nowMillis + timing.deadMillis();
    }

    void onDisconnected(long nowMillis) {
        silentAtMillis = nowMillis;
        deadAtMillis = Math.min(deadAtMillis, nowMillis + timing.reconnectMillis());
    }

    void onDigest(long latest) {
        digest = latest;
    }

    /** When its state changes unless a frame comes. */
    long dueMillis(long nowMillis) {
        return silent(nowMillis) ? deadAtMillis : Math.min(silentAtMillis, deadAtMillis);
    }

    boolean silent(long nowMillis) {
        return nowMillis >= silentAtMillis;
    }

    boolean dead(long nowMillis) {
        return nowMillis >= deadAtMillis;
    }

    /**
     * Whether the next hello must carry every advertisement: the neighbor is new, or its digest has differed for longer
     * than a change takes to spread.
     */
    boolean takeNeedsTopology(long ownDigest, long nowMillis) {
        boolean needs = needsTopology
                || (digest != ownDigest
                        && !silent(nowMillis)
                        && nowMillis - inSyncAtMillis >= 2 * timing.helloMillis());
        if (needs || digest == ownDigest) {
            inSyncAtMillis = nowMillis;
        }
        needsTopology = false;
        return needs;
    }
}

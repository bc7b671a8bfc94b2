package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedGossip;
import io.millrace.sessionsync.shared.SharedState;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Carries the messages of a {@link SharedGossip} in frames. It does nothing until a state is attached. */
@NullMarked
final class SharedChannel {

    /** A message of this size is probably part of a longer transfer. */
    private static final int LARGE_BYTES = 8_192;

    private static final int BUSY_TURNS = 50;

    private final Post post;
    private volatile @Nullable SharedGossip gossip;
    private long refused;
    private int busyTurns;

    SharedChannel(Post post) {
        this.post = post;
    }

    void attach(SharedState state) {
        gossip = new SharedGossip(state);
    }

    void onMessage(Peer from, byte[] message, long nowNanos) {
        noteSize(message);
        SharedGossip attached = gossip;
        if (attached != null && !attached.onMessage(from.member(), message, nowNanos)) {
            refused++;
        }
    }

    void turn(Map<String, Peer> peers, boolean joined, long nowNanos) {
        busyTurns = Math.max(0, busyTurns - 1);
        SharedGossip attached = gossip;
        if (attached != null) {
            attached.turn(peers.values().stream().map(Peer::member).toList(), joined, nowNanos, new Frames(peers));
        }
    }

    private final class Frames implements SharedGossip.Sender {
        private final Map<String, Peer> peers;

        Frames(Map<String, Peer> peers) {
            this.peers = peers;
        }

        @Override
        public void send(Member to, byte[] message) {
            offer(to, Lane.CONTROL, message);
        }

        @Override
        public boolean offerBulk(Member to, byte[] message) {
            return offer(to, Lane.SNAPSHOT, message);
        }

        private boolean offer(Member to, Lane lane, byte[] message) {
            Peer peer = peers.get(to.name());
            noteSize(message);
            return peer != null && post.send(peer, lane, post.frame().shared(message));
        }
    }

    private void noteSize(byte[] message) {
        busyTurns = message.length >= LARGE_BYTES ? BUSY_TURNS : busyTurns;
    }

    /** Whether a transfer is under way, which longer turns would slow down. */
    boolean busy() {
        SharedGossip attached = gossip;
        return busyTurns > 0 || (attached != null && attached.busy());
    }

    boolean awaitsSuccessor(String name) {
        SharedGossip attached = gossip;
        return attached != null && attached.awaitsSuccessor(name);
    }

    /** How many messages could not be read. */
    long refused() {
        return refused;
    }
}

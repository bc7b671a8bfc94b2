package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Cluster;
import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.wire.FrameWriter;

/** The frames this node sends. */
final class Post {

    private final Cluster cluster;
    private final long incarnation;
    private final FrameWriter writer;
    private boolean ready;
    private long refused;

    Post(Cluster cluster, long incarnation, Pace pace) {
        this.cluster = cluster;
        this.incarnation = incarnation;
        this.writer = new FrameWriter(pace);
    }

    /** Where the ids of requests to a peer begin: elsewhere in each life of either, so that late answers concern nobody. */
    long newRequests(Member to) {
        return Mix.of(incarnation, to.incarnation());
    }

    FrameWriter frame() {
        return writer.begin(incarnation, ready);
    }

    boolean send(Peer to, Lane lane, FrameWriter frame) {
        return send(to, lane, frame.end());
    }

    boolean send(Peer to, Lane lane, byte[] frame) {
        boolean taken = cluster.send(to.member(), lane, frame);
        refused += taken ? 0 : 1;
        return taken;
    }

    void ready() {
        ready = true;
    }

    /** How many frames the engine did not take. */
    long refused() {
        return refused;
    }
}

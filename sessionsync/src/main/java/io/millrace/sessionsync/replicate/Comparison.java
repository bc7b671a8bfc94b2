package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.wire.FrameReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A comparison with one peer that this node began: roots, groups, buckets; both then pull the buckets that differ.
 *
 * <p>Limits: sixteen groups asked about at once. Time: what is not answered within 300 ms is asked again;
 * without any answer for three seconds it has failed. After one that clocks made useless the next waits for a second, since it
 * pulls the same again. After one that came to its end the peer is spared: 0.4 ms for each session that came though this node had it.
 * <br>Why: sessions that ended leave the sums of each node at another moment, and buckets are pulled in which nothing is lacking. That
 * brings at most 2,500 sessions a second from a peer then, on average, however many end.
 */
final class Comparison {

    /** How it stands. */
    enum State {
        IDLE,
        RUNNING,
        /** All that the peer had when it began is here, as far as the tables have room. */
        DONE,
        FAILED,
        /** This node refuses sessions of the peer as too far ahead of its clock: one of both clocks is wrong. */
        CLOCKS_APART
    }

    private record Group(long table, int mid) {}

    private static final int MOST_ASKED = 16;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long CLOCKS_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SPARED_NANOS_PER_KNOWN = TimeUnit.MICROSECONDS.toNanos(400);

    private final Store store;
    private final Post post;
    private final Deque<Group> toAsk = new ArrayDeque<>();
    private final Set<Group> asked = new HashSet<>();
    private final Set<Long> differing = new HashSet<>();
    private final Set<Long> groupsKnown = new HashSet<>();
    private final long[] tables = new long[FrameReader.MAXIMUM_TABLES];
    private final long[] sums = new long[FrameReader.MAXIMUM_TABLES];
    private State state = State.IDLE;
    private Peer peer;
    private long round;
    private boolean answered;
    private boolean whole;
    private long lacked;
    private long known;
    private boolean ahead;
    private long endedAtNanos;
    private long deadlineNanos;
    private long retryAtNanos;

    Comparison(Store store, Post post, long firstRound) {
        this.store = store;
        this.post = post;
        this.round = firstRound;
    }

    State state() {
        return state;
    }

    /** Whether the next one may start. */
    boolean mayStart(long nowNanos) {
        return state != State.RUNNING && (state != State.CLOCKS_APART || nowNanos - endedAtNanos >= CLOCKS_NANOS);
    }

    /** The peer it is or was with, {@code null} before the first. */
    Peer peerOrNull() {
        return peer;
    }

    /** The sessions that the peer had and this node lacked, or had otherwise, as far as it has come. */
    long lacked() {
        return lacked;
    }

    /** Whether the peer has all tables of this node, and had compared them with every other one before this. */
    boolean whole() {
        return whole;
    }

    void start(Peer with, long nowNanos) {
        peer = with;
        round++;
        answered = false;
        whole = true;
        lacked = 0;
        known = 0;
        ahead = false;
        differing.clear();
        groupsKnown.clear();
        toAsk.clear();
        asked.clear();
        with.onComparing(nowNanos);
        with.puller().takeFailed();
        state = State.RUNNING;
        onProgress(nowNanos);
        askForRoots();
    }

    /** The peer is gone. */
    void onGone(Peer gone) {
        if (peer == gone) {
            stop();
        }
    }

    /** What it found counts for nothing. */
    void stop() {
        if (state == State.RUNNING) {
            state = State.FAILED;
        }
    }

    void turn(long nowNanos) {
        if (state != State.RUNNING) {
            return;
        }
        while (!toAsk.isEmpty() && asked.size() < MOST_ASKED) {
            Group group = toAsk.poll();
            asked.add(group);
            ask(group);
        }
        boolean rootsKnown = answered && groupsKnown.containsAll(differing);
        boolean compared = rootsKnown && toAsk.isEmpty() && asked.isEmpty();
        if (compared && peer.puller().idle()) {
            endedAtNanos = nowNanos;
            state = peer.puller().takeFailed() ? State.FAILED : ahead ? State.CLOCKS_APART : State.DONE;
            if (state == State.DONE) {
                peer.clockAhead(false);
                peer.spareUntil(nowNanos + known * SPARED_NANOS_PER_KNOWN);
            }
        } else if (!compared && nowNanos - deadlineNanos >= 0) {
            state = State.FAILED;
        } else if (!compared && nowNanos - retryAtNanos >= 0) {
            retryAtNanos = nowNanos + RETRY_NANOS;
            if (!rootsKnown) {
                askForRoots();
            }
            asked.forEach(this::ask);
        }
    }

    void onDiffering(Peer from, long of, boolean control, long[] names, int count, boolean hasAll, long nowNanos) {
        if (mine(from, of)) {
            whole &= hasAll;
            answered = true;
            // What no longer differs is not waited for.
            differing.clear();
            for (int i = 0; i < count; i++) {
                differing.add(names[i]);
            }
            if (control) {
                from.oweAllControl();
            }
            onProgress(nowNanos);
        }
    }

    void onMids(Peer from, long of, long name, long[] theirs, int count, boolean hasAll, long nowNanos) {
        SessionTable table = store.tableOrNull(name);
        if (!mine(from, of) || table == null || !groupsKnown.add(name)) {
            return;
        }
        whole &= hasAll;
        onProgress(nowNanos);
        for (int mid = 0; count == table.shape().mids() && mid < count; mid++) {
            if (table.mid(mid) != theirs[mid]) {
                toAsk.add(new Group(name, mid));
            }
        }
    }

    void onDiff(Peer from, long of, long name, int mid, long[] bits, int count, long nowNanos) {
        SessionTable table = store.tableOrNull(name);
        if (!mine(from, of) || table == null || !asked.remove(new Group(name, mid))) {
            return;
        }
        onProgress(nowNanos);
        int width = table.shape().mids();
        for (int i = 0; i < width && i / 64 < count; i++) {
            if ((bits[i / 64] >>> i & 1) != 0) {
                from.puller().want(name, mid * width + i, mid * width + i + 1);
            }
        }
    }

    /**
     * Sessions were pulled from a peer.
     *
     * @param count how many
     * @param missing how many of them this node lacked, or had otherwise
     * @param tooFarAhead whether some were too far ahead of this node's clock
     */
    void onPulled(Peer from, int count, long missing, boolean tooFarAhead) {
        if (from == peer) {
            lacked += missing;
            known += count - missing;
            ahead |= tooFarAhead;
        }
    }

    private void askForRoots() {
        int count = 0;
        for (SessionTable table : store.tables()) {
            tables[count] = table.shape().name();
            sums[count++] = table.root();
        }
        post.send(peer, Lane.DIGEST, post.frame().roots(round, store.control().root(), tables, sums, count));
    }

    private void ask(Group group) {
        SessionTable table = store.tableOrNull(group.table());
        int width = table.shape().mids();
        for (int i = 0; i < width; i++) {
            sums[i] = table.leaf(group.mid() * width + i);
        }
        post.send(peer, Lane.DIGEST, post.frame().leaves(round, group.table(), group.mid(), sums, width));
    }

    private boolean mine(Peer from, long of) {
        return state == State.RUNNING && from == peer && of == round;
    }

    private void onProgress(long nowNanos) {
        deadlineNanos = nowNanos + PATIENCE_NANOS;
        retryAtNanos = nowNanos + RETRY_NANOS;
    }
}

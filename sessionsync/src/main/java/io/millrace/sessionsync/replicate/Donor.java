package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.wire.FrameReader;
import java.util.function.BooleanSupplier;

/**
 * Answers to peers that compare or want entries. It keeps nothing between two questions.
 *
 * <p>Limits: an answer has at most 64 parts; who wants more gets no last part, and asks for less.
 * <br>Why so long parts: frames cost more than the sessions in them, above all where a process has just started.
 */
final class Donor {

    /* Somewhat less than Entries.CAPACITY, so that one more bucket seldom is too much. */
    static final int PART = 4_000;
    private static final int MOST_PARTS = 64;

    private final Store store;
    private final Post post;
    private final Pace pace;
    private final BooleanSupplier whole;
    private final Entries entries = new Entries();
    private final long[] sums = new long[FrameReader.MAXIMUM_SUMS];
    private final long[] tables = new long[FrameReader.MAXIMUM_TABLES];

    /** @param whole whether this node lacks nothing that another one has, as far as it knows */
    Donor(Store store, Post post, Pace pace, BooleanSupplier whole) {
        this.store = store;
        this.post = post;
        this.pace = pace;
        this.whole = whole;
    }

    void onRoots(Peer from, long round, long controlRoot, long[] theirs, long[] roots, int count) {
        boolean control = controlRoot != store.control().root();
        boolean hasAll = whole.getAsBoolean();
        int differing = 0;
        for (int i = 0; i < count; i++) {
            SessionTable table = store.tableOrNull(theirs[i]);
            hasAll &= table != null;
            if (table != null && table.root() != roots[i]) {
                tables[differing++] = theirs[i];
            }
        }
        if (control) {
            from.oweAllControl();
        }
        post.send(from, Lane.DIGEST, post.frame().differing(round, control, tables, differing, hasAll));
        for (int i = 0; i < differing; i++) {
            sendMids(from, round, store.tableOrNull(tables[i]));
        }
    }

    void onLeaves(Peer from, long round, long name, int mid, long[] theirs, int count) {
        SessionTable table = store.tableOrNull(name);
        if (table == null || count != table.shape().mids() || mid >= count) {
            return;
        }
        long[] bits = new long[(count + 63) / 64];
        for (int i = 0; i < count; i++) {
            int leaf = mid * count + i;
            if (table.leaf(leaf) != theirs[i]) {
                bits[i / 64] |= 1L << i;
                from.puller().want(name, leaf, leaf + 1);
            }
        }
        post.send(from, Lane.DIGEST, post.frame().diff(round, name, mid, bits, bits.length));
    }

    void onPull(Peer from, long request, long name, int fromLeaf, int toLeaf) {
        SessionTable table = store.tableOrNull(name);
        if (table == null) {
            // It has nothing to wait for, and asks another one.
            post.send(from, Lane.SNAPSHOT, post.frame().piece(request, 0, true));
            return;
        }
        if (toLeaf > table.shape().leaves()) {
            return;
        }
        entries.clear();
        int part = 0;
        for (int leaf = fromLeaf; leaf < toLeaf && part < MOST_PARTS; leaf++) {
            int before = entries.size();
            table.copyLeaf(leaf, entries, store.nowNanos());
            pace.onProgress(before, entries.size(), Pace.TABLE_STEP);
            if (entries.full() && before > 0) {
                entries.shortenTo(before);
                part += send(from, request, part, false, table);
                table.copyLeaf(leaf, entries, store.nowNanos());
            }
            if (entries.size() >= PART && leaf + 1 < toLeaf) {
                part += send(from, request, part, false, table);
            }
        }
        if (part < MOST_PARTS) {
            send(from, request, part, true, table);
        }
    }

    private int send(Peer to, long request, int part, boolean last, SessionTable table) {
        post.send(
                to,
                Lane.SNAPSHOT,
                post.frame()
                        .piece(request, part, last)
                        .entries(table.shape().name(), table.shape().kind(), entries));
        entries.clear();
        return 1;
    }

    private void sendMids(Peer to, long round, SessionTable table) {
        int count = table.shape().mids();
        for (int i = 0; i < count; i++) {
            sums[i] = table.mid(i);
        }
        post.send(to, Lane.DIGEST, post.frame().mids(round, table.shape().name(), sums, count, whole.getAsBoolean()));
    }
}

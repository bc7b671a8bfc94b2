package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.wire.FrameHandler;

/**
 * Brings what a frame says to whom it concerns. That a range or a piece has come counts only when the frame was read to its end.
 *
 * <p>Errors: changes that have all come before, and sessions that nobody asked for, are not taken in, and counted.
 * <br>Why: sessions are told with their age. Told again when they are over, they would begin anew.
 */
final class Dispatch implements FrameHandler {

    private static final int NONE = -1;

    private final long incarnation;
    private final Store store;
    private final Donor donor;
    private final Comparison comparison;
    private final SharedChannel shared;
    private Peer peer;
    private int stream;
    private long from;
    private long to;
    private boolean piece;
    private long request;
    private int part;
    private boolean last;
    private boolean known;
    private int entries;
    private boolean stale;
    private long repeated;

    Dispatch(long incarnation, Store store, Donor donor, Comparison comparison, SharedChannel shared) {
        this.incarnation = incarnation;
        this.store = store;
        this.donor = donor;
        this.comparison = comparison;
        this.shared = shared;
    }

    /** The next frame is a peer's. */
    void of(Peer sender) {
        peer = sender;
        stream = NONE;
        piece = false;
        known = false;
        entries = 0;
        stale = false;
    }

    @Override
    public boolean onBegin(long of, boolean ready) {
        if (of != peer.member().incarnation()) {
            return false;
        }
        peer.onHeard(ready, store.nowNanos());
        return true;
    }

    @Override
    public void onOpen(int of, long start) {
        if (known(of) && peer.inbound(of).onOpen(start)) {
            peer.compareDue(true);
        }
    }

    @Override
    public void onRange(int of, long begin, long end) {
        if (known(of)) {
            stream = of;
            from = begin;
            to = end;
            stale |= peer.inbound(of).has(end);
        }
    }

    @Override
    public void onAck(int of, long streamOf, long position, long missingUpTo) {
        if (known(of) && streamOf == incarnation) {
            peer.outbound(of).onAck(position, missingUpTo, store.nowNanos());
        }
    }

    @Override
    public void onEntries(long table, Entries told) {
        stale |= stream == NONE && !piece;
        known = true;
        if (!stale) {
            entries += told.size();
            long lacked = store.lacked();
            long ahead = store.ahead();
            store.merge(table, told, !piece);
            boolean tooFarAhead = store.ahead() != ahead;
            if (tooFarAhead) {
                peer.onLoss();
                peer.clockAhead(true);
            }
            if (piece) {
                comparison.onPulled(peer, told.size(), store.lacked() - lacked, tooFarAhead);
            }
        }
    }

    @Override
    public void onControl(ControlRecord record) {
        if (!stale) {
            store.merge(record);
        }
    }

    @Override
    public void onRoots(long round, long controlRoot, long[] tables, long[] roots, int count) {
        donor.onRoots(peer, round, controlRoot, tables, roots, count);
    }

    @Override
    public void onDiffering(long round, boolean control, long[] tables, int count, boolean whole) {
        comparison.onDiffering(peer, round, control, tables, count, whole, store.nowNanos());
    }

    @Override
    public void onMids(long round, long table, long[] sums, int count, boolean whole) {
        comparison.onMids(peer, round, table, sums, count, whole, store.nowNanos());
    }

    @Override
    public void onLeaves(long round, long table, int mid, long[] sums, int count) {
        donor.onLeaves(peer, round, table, mid, sums, count);
    }

    @Override
    public void onDiff(long round, long table, int mid, long[] bits, int count) {
        comparison.onDiff(peer, round, table, mid, bits, count, store.nowNanos());
    }

    @Override
    public void onPull(long id, long table, int fromLeaf, int toLeaf) {
        donor.onPull(peer, id, table, fromLeaf, toLeaf);
    }

    @Override
    public void onPiece(long id, int index, boolean isLast) {
        piece = true;
        request = id;
        part = index;
        last = isLast;
        stale |= !peer.puller().awaits(id, index);
    }

    @Override
    public void onShared(byte[] message) {
        shared.onMessage(peer, message, store.nowNanos());
    }

    @Override
    public void onEnd() {
        repeated += stale ? 1 : 0;
        if (stream != NONE) {
            peer.inbound(stream).onRange(from, to, store.nowNanos());
        }
        if (piece && !stale) {
            if (known) {
                peer.puller().onPiece(request, part, last, entries);
            } else {
                peer.puller().onUnknown(request);
            }
            peer.puller().turn(store.nowNanos());
        }
    }

    /** How many frames said what had all come before, or what nobody asked for. */
    long repeated() {
        return repeated;
    }

    private static boolean known(int stream) {
        return stream == Store.CONTROL || stream == Store.DELTA;
    }
}

package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.wire.FrameWriter;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;

/**
 * Tells peers what changed. Peers that are equally far get the same bytes, which are made once.
 *
 * <p>Limits: batches of 1,000 changes; those of a turn to one peer end at its window.
 */
final class Streams {

    static final int BATCH = 1_000;
    private static final int CONTROL_PART = 1_000;

    private record Part(int stream, long from, long to, long audience) {}

    private final Store store;
    private final Post post;
    private final Pace pace;
    private final Entries entries = new Entries();
    private final Map<Part, byte[]> made = new HashMap<>();
    private Owners owners = new Owners(List.of(), Owners.ALL);
    private long overruns;

    Streams(Store store, Post post, Pace pace) {
        this.store = store;
        this.post = post;
        this.pace = pace;
    }

    /** Who holds which sessions from now on. */
    void owners(Owners next) {
        owners = next;
    }

    /** Forgets the bytes of the turn before: what they say may have changed. */
    void onTurn() {
        made.clear();
    }

    void tell(Peer peer, long nowNanos) {
        if (peer.allControlDue()) {
            tellAllControl(peer);
        }
        tell(peer, Store.CONTROL, Lane.CONTROL, nowNanos);
        tell(peer, Store.DELTA, Lane.DELTA, nowNanos);
        acknowledge(peer);
    }

    /** How often a peer lagged so much that it has to compare. */
    long overruns() {
        return overruns;
    }

    private void tell(Peer peer, int stream, Lane lane, long nowNanos) {
        Outbound outbound = peer.outbound(stream);
        if (outbound.overrun()) {
            overruns++;
            outbound.restart();
            if (stream == Store.CONTROL) {
                peer.oweAllControl();
            }
        }
        if (outbound.openDue(nowNanos) && post.send(peer, lane, post.frame().open(stream, outbound.acknowledged()))) {
            outbound.onOpenSent(nowNanos);
        }
        long again = outbound.again(nowNanos);
        if (again >= 0 && send(peer, stream, lane, outbound.acknowledged(), again) >= 0) {
            outbound.onSentAgain(nowNanos);
        }
        for (long next = outbound.next(); next >= 0; next = outbound.next()) {
            long to = send(peer, stream, lane, next, store.log(stream).head());
            if (to < 0) {
                return;
            }
            outbound.onSent(to, nowNanos);
        }
    }

    /* Sends one batch; where it ends, -1 when the engine did not take it. */
    private long send(Peer peer, int stream, Lane lane, long from, long limit) {
        long to = Math.min(limit, from + BATCH);
        long audience = owners.audience(peer.member().name());
        byte[] frame = made.computeIfAbsent(new Part(stream, from, to, audience), this::make);
        return post.send(peer, lane, frame) ? to : -1;
    }

    private byte[] make(Part part) {
        FrameWriter frame = post.frame().range(part.stream(), part.from(), part.to());
        ChangeLog log = store.log(part.stream());
        if (part.stream() == Store.CONTROL) {
            for (long at = part.from(); at < part.to(); at++) {
                ControlRecord record =
                        store.control().recordOrNull((int) log.subject(at), (int) log.hi(at), log.lo(at));
                if (record != null) {
                    frame.control(record);
                }
            }
            return frame.end();
        }
        long before = 0;
        Set<Long> tables = new LinkedHashSet<>();
        for (long at = part.from(); at < part.to(); at++) {
            if (log.subject(at) != before) {
                before = log.subject(at);
                tables.add(before);
            }
        }
        for (long name : tables) {
            SessionTable table = store.tableOrNull(name);
            if (table != null) {
                addEntries(frame, log, part, table);
            }
        }
        return frame.end();
    }

    private void addEntries(FrameWriter frame, ChangeLog log, Part part, SessionTable table) {
        entries.clear();
        for (long at = part.from(); at < part.to(); at++) {
            long hi = log.hi(at);
            long lo = log.lo(at);
            if (log.subject(at) == table.shape().name() && owners.holds(part.audience(), table.hash(hi, lo))) {
                int before = entries.size();
                table.copy(hi, lo, entries, store.nowNanos());
                pace.onProgress(before, entries.size(), Pace.TABLE_STEP);
            }
        }
        frame.entries(table.shape().name(), table.shape().kind(), entries);
    }

    /* What the peer may lack since it was not there when it was said, the oldest first. What is lost of it a comparison finds. */
    private void tellAllControl(Peer peer) {
        NavigableSet<ControlRecord> all = store.control().records();
        ControlRecord told = peer.toldOfAllOrNull();
        Iterator<ControlRecord> left = (told == null ? all : all.tailSet(told, false)).iterator();
        while (left.hasNext()) {
            FrameWriter frame = post.frame();
            for (int i = 0; i < CONTROL_PART && left.hasNext(); i++) {
                told = left.next();
                frame.control(told);
            }
            if (!post.send(peer, Lane.CONTROL, frame)) {
                return;
            }
            peer.onToldOfAll(told);
        }
        peer.onAllControlTold();
    }

    private void acknowledge(Peer peer) {
        for (int stream = 0; stream <= Store.DELTA; stream++) {
            Inbound inbound = peer.inbound(stream);
            if (inbound.takeAckDue()) {
                long incarnation = peer.member().incarnation();
                FrameWriter frame = post.frame().ack(stream, incarnation, inbound.position(), inbound.missingUpTo());
                if (!post.send(peer, Lane.CONTROL, frame)) {
                    inbound.owe();
                }
            }
        }
    }
}

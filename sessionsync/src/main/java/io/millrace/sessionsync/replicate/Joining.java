package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The way of a node to <em>ready</em>: to having the sessions that were there before it.
 *
 * <pre>
 *   NEW --- others are there ---> PULLING --- all parts came ---> COMPARING --- nothing is missing ---> READY
 *    |                               |  each donor a part             |  with one that has every table
 *    |                               |                                |  whole, or with all that are ready
 *    '-- nobody is there, or --------+------ time is over ------------+-------------------------------> READY
 *        time is over
 * </pre>
 *
 * <p>Why one is not always enough: nodes read their configurations at different times, so that one that is ready may lack a table that
 * others have, or have just begun to fetch it.
 */
final class Joining {

    /** How far it is. */
    enum Phase {
        NEW,
        PULLING,
        COMPARING,
        READY
    }

    private static final int MOST_DONORS = 4;

    /* A busy machine finds the others within that; later its clients would lose more by going back to an older session. */
    private static final long NEW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Store store;
    private final long withinNanos;
    private final Random random;
    private final List<Peer> donors = new ArrayList<>();
    private final Set<Peer> compared = new LinkedHashSet<>();
    private Phase phase = Phase.NEW;
    private String reason = "waits for the cluster";
    private boolean started;

    /** Whether the reason is that no peer was there. */
    private boolean withoutPeers;

    /** Whether the reason is that time was over before the sessions had come. */
    private boolean mayLackSessions;

    private long startedAtNanos;

    Joining(Settings settings, Store store, Random random) {
        this.store = store;
        this.withinNanos = settings.readyWithinNanos();
        this.random = random;
    }

    boolean ready() {
        return phase == Phase.READY;
    }

    /** Whether it began so lately that others may have been there before it which it has not found yet. */
    boolean isNew(long nowNanos) {
        return nowNanos - startedAtNanos < NEW_NANOS;
    }

    /** Why it is ready, or is not yet. */
    String reason() {
        return reason;
    }

    /** The first view of the cluster; later ones change nothing here. */
    void onMembers(Collection<Peer> others) {
        if (phase != Phase.NEW) {
            return;
        }
        if (others.isEmpty()) {
            ready("alone in the cluster");
            withoutPeers = true;
            return;
        }
        donors.addAll(others);
        Collections.shuffle(donors, random);
        donors.subList(Math.min(MOST_DONORS, donors.size()), donors.size()).clear();
        store.tables().forEach(table -> divide(table.shape()));
        phase = Phase.PULLING;
        reason = "pulls sessions from " + names(donors);
    }

    /** Goes on; {@code peers} are those that are there. */
    void turn(Collection<Peer> peers, Comparison comparison, long nowNanos) {
        if (!started) {
            started = true;
            startedAtNanos = nowNanos;
        }
        if (phase == Phase.READY) {
            updateReason(peers, comparison);
            return;
        }
        if (phase == Phase.NEW) {
            if (nowNanos - startedAtNanos >= withinNanos) {
                ready("time is over, and no cluster was joined yet");
                withoutPeers = true;
            }
        } else if (peers.isEmpty()) {
            ready("all others have gone");
            withoutPeers = true;
        } else if (nowNanos - startedAtNanos >= withinNanos) {
            ready("time is over; may lack sessions");
            mayLackSessions = true;
        } else if (phase == Phase.PULLING) {
            donors.removeIf(donor -> !peers.contains(donor) || donor.puller().idle());
            if (donors.isEmpty()) {
                phase = Phase.COMPARING;
                compare(peers, comparison, nowNanos);
            }
        } else if (comparison.mayStart(nowNanos)) {
            compare(peers, comparison, nowNanos);
        }
    }

    /** The reason is shown beside the present members, so it must not outlive what it reports. */
    private void updateReason(Collection<Peer> peers, Comparison comparison) {
        if (withoutPeers && !peers.isEmpty()) {
            withoutPeers = false;
            reason = "started without peers and met them later";
        } else if (mayLackSessions && comparison.state() == Comparison.State.DONE && comparison.whole()) {
            mayLackSessions = false;
            reason = "time is over; caught up later";
        }
    }

    /** This node has other tables, or a peer has gone that may have told only some of the others what it knew: begins to compare anew. */
    void compareAgain() {
        compared.clear();
    }

    private void compare(Collection<Peer> peers, Comparison comparison, long nowNanos) {
        boolean done = comparison.state() == Comparison.State.DONE && peers.contains(comparison.peerOrNull());
        if (done) {
            compared.add(comparison.peerOrNull());
        }
        List<Peer> left = left(peers);
        if (done && comparison.whole() || left.isEmpty()) {
            boolean full = store.tables().stream().anyMatch(SessionTable::full);
            ready("has what " + names(compared) + (full ? " had, as far as there is room" : " had"));
            return;
        }
        Peer with = left.get(random.nextInt(left.size()));
        reason = "compares with " + with.member().name();
        comparison.start(with, nowNanos);
    }

    /* One that is joining itself has only what others have, and is left out unless nobody is ready. */
    private List<Peer> left(Collection<Peer> peers) {
        List<Peer> left = new ArrayList<>(peers);
        left.removeAll(compared);
        if (left.stream().anyMatch(Peer::ready)) {
            left.removeIf(peer -> !peer.ready());
        } else if (peers.stream().anyMatch(Peer::ready)) {
            left.removeIf(Peer::heard);
        }
        return left;
    }

    private void divide(TableShape table) {
        int leaves = table.leaves();
        int count = donors.size();
        for (int i = 0; i < count; i++) {
            donors.get(i).puller().want(table.name(), leaves * i / count, leaves * (i + 1) / count);
        }
    }

    private static String names(Collection<Peer> peers) {
        StringBuilder names = new StringBuilder();
        for (Peer peer : peers) {
            names.append(names.length() == 0 ? "" : ", ").append(peer.member().name());
        }
        return names.toString();
    }

    private void ready(String why) {
        phase = Phase.READY;
        reason = why;
        donors.clear();
        compared.clear();
    }
}

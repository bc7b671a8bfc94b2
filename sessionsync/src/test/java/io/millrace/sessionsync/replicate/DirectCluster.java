package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.table.TableShape;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Nodes in one thread whose frames arrive in order and at once, unless a node is deaf. */
final class DirectCluster {

    record Sent(Member from, Member to, Lane lane, byte[] bytes) {}

    static final class Node {
        Member member;
        Replica replica;
        Publisher publisher;
        /* Frames it takes before they are delivered. */
        int room = Integer.MAX_VALUE;
        int waiting;
        /* How often it gave way. */
        int steps;
        boolean deaf;
        /* The lane of which nothing reaches it, null for none. */
        Lane unheard;
        long wallOffsetMillis;
        final List<ControlRecord> controls = new ArrayList<>();

        long endpoint(long key, long nowNanos) {
            return replica.tableOrNull(1).newReader().endpoint(0, key, nowNanos);
        }
    }

    static final long NOON = 1_800_000_000_000L;

    final Map<Member, Node> nodes = new LinkedHashMap<>();
    final List<Sent> sent = new ArrayList<>();
    private final Deque<Sent> underWay = new ArrayDeque<>();
    private final List<TableShape> tables;
    private final int logChanges;
    private long incarnations;
    boolean recording = true;
    long nowNanos = TimeUnit.SECONDS.toNanos(100);

    DirectCluster(int logChanges, long maximumEntries) {
        this.logChanges = logChanges;
        this.tables = List.of(TableShape.of(1, KeyKind.IPV4, 600_000, 0, maximumEntries));
    }

    Node newNode(String name) {
        Node node = new Node();
        node.member = new Member(name, ++incarnations);
        Settings defaults = Settings.of(node.member, tables);
        Settings settings = new Settings(
                node.member,
                tables,
                logChanges,
                defaults.compareEveryNanos(),
                defaults.readyWithinNanos(),
                incarnations);
        node.replica = new Replica(
                settings, (to, lane, frame) -> send(node, to, lane, frame), node.controls::add, () -> node.steps++);
        node.publisher = node.replica.newPublisher(1 << 14);
        nodes.put(node.member, node);
        return node;
    }

    private boolean send(Node from, Member to, Lane lane, byte[] frame) {
        Node target = nodes.get(to);
        if (target != null && ++target.waiting > target.room) {
            return false;
        }
        Sent now = new Sent(from.member, to, lane, frame);
        underWay.add(now);
        if (recording) {
            sent.add(now);
        }
        return true;
    }

    /** Tells all nodes of all. */
    void meet() {
        for (Node node : nodes.values()) {
            List<Member> others = new ArrayList<>(nodes.keySet());
            others.remove(node.member);
            node.replica.onMembers(others, nowNanos);
        }
    }

    /** Tells a node that it is alone. */
    void part(Node node) {
        node.replica.onMembers(List.of(), nowNanos);
    }

    long wallMillis() {
        return NOON + nowNanos / 1_000_000;
    }

    /** So many turns of all nodes, five milliseconds apart. */
    void turns(int count) {
        for (int i = 0; i < count; i++) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(5);
            for (Node node : nodes.values()) {
                node.replica.turn(nowNanos, wallMillis() + node.wallOffsetMillis);
            }
            deliver();
        }
    }

    private void deliver() {
        nodes.values().forEach(node -> node.waiting = 0);
        for (Sent next = underWay.poll(); next != null; next = underWay.poll()) {
            Node to = nodes.get(next.to());
            if (to != null && !to.deaf && next.lane() != to.unheard && !nodes.get(next.from()).deaf) {
                byte[] bytes = next.bytes();
                long wallMillis = wallMillis() + to.wallOffsetMillis;
                to.replica.onFrame(next.from(), bytes, 0, bytes.length, nowNanos, wallMillis);
            }
        }
    }

    /** Brings once more what was sent to a node. */
    void replay(List<Sent> frames, Node to) {
        for (Sent frame : frames) {
            if (frame.to().equals(to.member)) {
                to.replica.onFrame(
                        frame.from(),
                        frame.bytes(),
                        0,
                        frame.bytes().length,
                        nowNanos,
                        wallMillis() + to.wallOffsetMillis);
            }
        }
    }

    /** Assigns so many keys from one on, each to endpoint 9, in turns. */
    void assign(Node node, long from, int count) {
        for (long key = from; key < from + count; key++) {
            while (!node.publisher.assigned(1, 0, key, 9)) {
                turns(1);
            }
        }
        turns(1);
    }

    boolean equal(Node one, Node other) {
        return one.replica.tableOrNull(1).root() == other.replica.tableOrNull(1).root();
    }
}

package io.millrace.sessionsync.gossip;

import io.millrace.sessionsync.cluster.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Routers and replicas in one thread and in simulated time, over links that can be cut in each direction. */
final class MeshSimulation {

    private record Frame(long atMillis, long order, MeshNode from, Member to, Consumer<MeshNode> delivery) {}

    private static final long TURN_MILLIS = 10;
    private static final long DISCOVERY_MILLIS = 500;

    final Random random;
    /** The running nodes. */
    final List<MeshNode> nodes = new ArrayList<>();

    int lossPercent;
    long nowMillis;
    private final PriorityQueue<Frame> inFlight =
            new PriorityQueue<>(Comparator.comparingLong(Frame::atMillis).thenComparingLong(Frame::order));
    private BiPredicate<Integer, Integer> passes = (from, to) -> true;
    private long sequence;

    MeshSimulation(long seed) {
        random = new Random(seed);
    }

    /** Sets, by the indexes of sender and receiver, which frames arrive. */
    void links(BiPredicate<Integer, Integer> next) {
        passes = next;
    }

    /** Starts a node whose only seed is the node with another index. */
    MeshNode start(int index, int seed) {
        MeshNode node = new MeshNode(this, index, seed, ++sequence);
        nodes.add(node);
        if (index == seed) {
            node.router.onMembers(List.of(), nowNanos());
        }
        discover(node);
        return node;
    }

    /** Ends a node's process, which closes its connections. */
    void kill(MeshNode node) {
        nodes.remove(node);
        nodes.forEach(other -> enqueue(node, other.member, new byte[0]));
    }

    void send(MeshNode from, Member to, byte[] bytes) {
        if (random.nextInt(100) >= lossPercent) {
            enqueue(from, to, bytes);
        }
    }

    /* A connection keeps the order of its frames. */
    private void enqueue(MeshNode from, Member to, byte[] bytes) {
        long at = from.arrivals.merge(to, nowMillis + 1 + random.nextInt(15), Math::max);
        inFlight.add(new Frame(at, sequence++, from, to, node -> node.receive(from.member, bytes)));
    }

    void pass(long millis) {
        long end = nowMillis + millis;
        while (nowMillis < end) {
            turn();
        }
    }

    void await(String what, long withinMillis, BooleanSupplier condition) {
        long end = nowMillis + withinMillis;
        while (!condition.getAsBoolean()) {
            if (nowMillis >= end) {
                throw new AssertionError("not within " + withinMillis + " ms: " + what + "; " + nodes);
            }
            turn();
        }
    }

    private void turn() {
        nowMillis += TURN_MILLIS;
        while (!inFlight.isEmpty() && inFlight.peek().atMillis() <= nowMillis) {
            Frame frame = inFlight.remove();
            for (MeshNode to : nodes) {
                if (to.member.equals(frame.to()) && passes.test(frame.from().index, to.index)) {
                    frame.delivery().accept(to);
                }
            }
        }
        if (nowMillis % DISCOVERY_MILLIS == 0) {
            nodes.forEach(this::discover);
        }
        nodes.forEach(MeshNode::turn);
    }

    private void discover(MeshNode node) {
        for (MeshNode other : nodes) {
            if (other.index == node.seed && other.index != node.index && passes.test(node.index, other.index)) {
                other.addContact(node.member);
            }
        }
    }

    long nowNanos() {
        return nowMillis * 1_000_000;
    }

    long wallMillis() {
        return 1_800_000_000_000L + nowMillis;
    }
}

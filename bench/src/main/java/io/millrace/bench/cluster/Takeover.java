package io.millrace.bench.cluster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Three Millraces that share their sessions, and clients on a fourth host: what becomes of every single client when a node is killed.
 *
 * <p>Ownership: the cluster's, which ends the processes.
 */
final class Takeover {
    /** What became of clients that asked again; the young ones had their session for less than {@link Load#youngMillis} when its node was killed. */
    static final int KEPT = 0;

    static final int MOVED = 1;
    static final int FAILED = 2;
    static final int YOUNG_KEPT = 3;
    static final int YOUNG_MOVED = 4;
    static final int LAST_SECOND = 5;
    static final int FIELDS = 6;

    private static final int NODES = 3;
    static final int HOSTS = NODES + 1;
    static final int BYSTANDERS = 3_000;

    private static final int NEW_PER_SECOND = 5_000;

    /**
     * New clients that come for some seconds. The node is killed half a second before the last one.
     *
     * @param youngMillis the age below which a session may be lost with its node
     */
    record Load(int perSecond, int seconds, int youngMillis) {
        static final Load BENCHMARK = new Load(NEW_PER_SECOND, 2, 50);
    }

    /** How many clients were answered, and the 99th percentile of the time from when each was due until then. */
    record Answered(int count, long p99Micros) {
        private static Answered of(String text) {
            String[] fields = text.split(" ");
            return new Answered(Integer.parseInt(fields[0]), Long.parseLong(fields[1]));
        }
    }

    /** How many clients came to the backend that they had, how many did not, and of those with young sessions; how many were new in the second before the kill. */
    record Outcome(int kept, int moved, int failed, int youngKept, int youngMoved, int newInLastSecond) {
        private static Outcome of(String text) {
            String[] fields = text.split(" ");
            return new Outcome(
                    Integer.parseInt(fields[KEPT]),
                    Integer.parseInt(fields[MOVED]),
                    Integer.parseInt(fields[FAILED]),
                    Integer.parseInt(fields[YOUNG_KEPT]),
                    Integer.parseInt(fields[YOUNG_MOVED]),
                    Integer.parseInt(fields[LAST_SECOND]));
        }

        int clients() {
            return kept + lost() + youngKept + youngMoved;
        }

        /** Clients of whose sessions the others had to know. */
        int lost() {
            return moved + failed;
        }
    }

    /** What became of the clients that kept coming, and of those of the other kind. */
    record Result(Outcome busy, Outcome bystanders) {}

    private final LabCluster cluster;
    private final Load load;
    private final List<NodeProcess> nodes = new ArrayList<>();
    private final NodeProcess clients;

    /** Starts all, and returns when the nodes are one cluster and take clients. */
    Takeover(LabCluster cluster) throws IOException {
        this(cluster, Load.BENCHMARK);
    }

    Takeover(LabCluster cluster, Load load) throws IOException {
        this.load = load;
        this.cluster = cluster;
        String address = cluster.lan().address(HOSTS);
        this.clients = cluster.run(
                HOSTS,
                "clients",
                LabCluster.java(TakeoverClients.class, address, Integer.toString(load.youngMillis())));
        for (int host = 1; host <= NODES; host++) {
            nodes.add(cluster.startProgram(host, HOSTS, "off"));
            cluster.awaitLine("node-" + host, "listener game");
        }
        cluster.awaitLine("node-1", "members of " + NODES);
    }

    /**
     * Kills one of the nodes, which have served {@code live} clients of a kind, {@code web} or {@code game}, and {@value #BYSTANDERS} of the other,
     * while new ones come; then every client that was answered asks again, through the others.
     *
     * <p>Errors: {@link IllegalStateException} when one of the first clients is not answered.
     */
    Result killOneUnderLoad(String kind, int live) {
        String other = kind.equals("web") ? "game" : "web";
        meetAll(other, BYSTANDERS);
        meetAll(kind, live);
        int young = load.seconds() * load.perSecond();
        meet(kind, live + 1, young, load.perSecond(), 1, 2, 3);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1_000L * load.seconds() - 500));
        long killedNanos = System.nanoTime();
        node(1).kill();
        answered();
        return new Result(askAgain(kind, live + young, killedNanos), askAgain(other, BYSTANDERS, killedNanos));
    }

    private void meetAll(String kind, int count) {
        meet(kind, 1, count, NEW_PER_SECOND, 1, 2, 3);
        int answered = answered().count();
        if (answered != count) {
            throw new IllegalStateException(
                    kind + ": " + answered + " clients were answered (expected: " + count + ")");
        }
    }

    private Outcome askAgain(String kind, int count, long killedNanos) {
        tell("again", kind, 1, count, killedNanos, 2, 3);
        return Outcome.of(clients.answer());
    }

    /** New clients, of {@code web} or {@code game}, ask through these nodes; answered by {@link #answered}. */
    private void meet(String kind, int from, int count, int perSecond, int... through) {
        tell("meet", kind, from, count, perSecond, through);
    }

    private Answered answered() {
        return Answered.of(clients.answer());
    }

    private void tell(String what, String kind, int from, int count, long last, int... through) {
        List<Object> words = new ArrayList<>(List.of(what, kind, from, count, last));
        for (int host : through) {
            words.add(cluster.lan().address(host));
        }
        clients.tell(words.toArray());
    }

    NodeProcess node(int host) {
        return nodes.get(host - 1);
    }
}

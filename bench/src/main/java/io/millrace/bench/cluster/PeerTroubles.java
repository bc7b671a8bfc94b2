package io.millrace.bench.cluster;

import io.millrace.bench.compare.PairedRatio;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.commons.math3.stat.descriptive.DescriptiveStatistics;

/**
 * How long the clients of a node wait while its peers are in trouble, compared round by round with while they are well. Each client is a new session.
 *
 * <p>Ownership: the cluster's, which ends the processes.
 * <br>Why: all threads of the node share one core with clients and backends, which is the worst case. The peers stand for other machines: they have
 * what is left of the other core, or else they would drive whatever else this machine does onto the node's.
 */
final class PeerTroubles {
    private static final int ROUNDS = 12;
    private static final int SECONDS = 3;
    private static final int CLIENTS_PER_SECOND = 4_000;
    private static final int SLOW_KILOBYTES_PER_SECOND = 10;

    /* Until then the compilers of all processes are at work. */
    private static final int FLOODS_BEFORE = 8;

    /** What a peer does. */
    private enum Peer {
        IS_WELL,
        FLOODS,
        IS_SLOW,
        IS_FROZEN,
        COMES_BACK,
        FLOODS_WITH_NEW_SESSIONS
    }

    private final LabCluster cluster;
    private final Takeover takeover;
    private final NodeProcess flooder;
    private final DescriptiveStatistics changesPerSecond = new DescriptiveStatistics();
    private int nextClient = 1;

    PeerTroubles(LabCluster cluster) throws IOException {
        this.cluster = cluster;
        this.takeover = new Takeover(cluster);
        this.flooder = cluster.start(Takeover.HOSTS);
    }

    /** Measures for some nine minutes, and prints two tables. */
    void print() throws IOException {
        settle();
        for (int i = 0; i < FLOODS_BEFORE; i++) {
            serveInFlood("flood");
        }
        for (NodeProcess peer : List.of(flooder, takeover.node(2), takeover.node(3))) {
            peer.pin(1);
            peer.runLast();
        }
        takeover.clients().pin(0);
        takeover.node(1).pin(0);
        printTable(this::round);
        printTable(this::roundOfGrowth);
    }

    private void printTable(Supplier<Map<Peer, Double>> round) {
        changesPerSecond.clear();
        List<Map<Peer, Double>> rounds = new ArrayList<>();
        for (int i = 0; i < ROUNDS; i++) {
            rounds.add(round.get());
        }
        System.out.println(
                "| a peer | p99 in ms: median (least to most) | times that of the same round with all well |");
        for (Peer peer : rounds.get(0).keySet()) {
            printRow(peer, rounds);
        }
        System.out.printf(Locale.ROOT, "a flood had %,.0f changes a second%n", changesPerSecond.getMean());
    }

    /* The frozen peer misses a flood, so that it has much to catch up on. */
    private Map<Peer, Double> round() {
        Map<Peer, Double> millis = new EnumMap<>(Peer.class);
        settle();
        millis.put(Peer.IS_WELL, serve());
        millis.put(Peer.FLOODS, serveInFlood("flood"));
        cluster.lan().throttle(3, SLOW_KILOBYTES_PER_SECOND);
        millis.put(Peer.IS_SLOW, serve());
        cluster.lan().mend();
        settle();
        takeover.node(2).freeze();
        millis.put(Peer.IS_FROZEN, serve());
        flooder.ask("flood", SECONDS);
        takeover.node(2).thaw();
        millis.put(Peer.COMES_BACK, serve());
        return millis;
    }

    /* Each adds about a million sessions, so these come last. */
    private Map<Peer, Double> roundOfGrowth() {
        Map<Peer, Double> millis = new EnumMap<>(Peer.class);
        settle();
        millis.put(Peer.IS_WELL, serve());
        millis.put(Peer.FLOODS_WITH_NEW_SESSIONS, serveInFlood("flood-new"));
        return millis;
    }

    /* Clients are served meanwhile whose times do not count: comparisons may still be under way. */
    private void settle() {
        LabCluster.await(flooder, state -> state.members() == Takeover.HOSTS && state.ready() && state.lag() == 0);
        serve();
    }

    private double serveInFlood(String command) {
        flooder.tell(command, SECONDS);
        double millis = serve();
        changesPerSecond.addValue(Double.parseDouble(flooder.answer()) / SECONDS);
        return millis;
    }

    /* The p99 in milliseconds; infinite when a client was not answered. */
    private double serve() {
        int count = CLIENTS_PER_SECOND * SECONDS;
        Takeover.Answered answered = takeover.time(nextClient, count, CLIENTS_PER_SECOND);
        nextClient += count;
        return answered.count() == count ? answered.p99Micros() / 1e3 : Double.POSITIVE_INFINITY;
    }

    private static void printRow(Peer peer, List<Map<Peer, Double>> rounds) {
        DescriptiveStatistics millis = new DescriptiveStatistics();
        rounds.forEach(round -> millis.addValue(round.get(peer)));
        double[] ratios = rounds.stream()
                .mapToDouble(round -> round.get(peer) / round.get(Peer.IS_WELL))
                .toArray();
        System.out.printf(
                Locale.ROOT,
                "| %s | %.2f (%.2f to %.2f) | %s |%n",
                peer.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                millis.getPercentile(50),
                millis.getMin(),
                millis.getMax(),
                peer == Peer.IS_WELL ? "" : PairedRatio.of(ratios).text());
    }
}

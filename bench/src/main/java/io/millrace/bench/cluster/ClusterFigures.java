package io.millrace.bench.cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Measures a cluster of three nodes, each a process on a host of its own, and prints a table.
 *
 * <p>Arguments: what is to be measured, by the names in {@link Study}; nothing for all. It ends with 1 when a node that was killed cost
 * clients their backend, which no slow machine excuses.
 */
public final class ClusterFigures {
    private static final int MILLION = 1_000_000;
    private static final int ROUNDS = 3;
    private static final int LIVE = 50_000;
    private static final int TOLD_PER_SECOND = 1_000;
    private static final int TOLD_SECONDS = 5;

    /* TCP stands still for 0.6 s when it loses a segment and its repetition: in ten seconds one such case would be the p99. */
    private static final int LOSSY_SECONDS = 50;

    /** What can be measured. */
    private enum Study {
        DETECTION,
        DELAY,
        TRAFFIC,
        JOIN,
        TAKEOVER
    }

    private final LabCluster cluster;
    private int lost;

    private ClusterFigures(LabCluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws IOException {
        String obstacle = Lan.obstacleOrNull();
        if (obstacle != null) {
            System.err.println(obstacle);
            System.exit(1);
        }
        List<Study> studies = args.length == 0
                ? List.of(Study.values())
                : Arrays.stream(args)
                        .map(name -> Study.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_')))
                        .toList();
        int lost = 0;
        for (Study study : studies) {
            try (LabCluster cluster = new LabCluster(Takeover.HOSTS)) {
                ClusterFigures figures = new ClusterFigures(cluster);
                figures.measure(study);
                lost += figures.lost;
            }
        }
        if (lost > 0) {
            System.err.println("clients that lost their backend with a node: " + lost + " (expected: none)");
            System.exit(1);
        }
    }

    private void measure(Study study) throws IOException {
        switch (study) {
            case DETECTION -> detection();
            case DELAY -> delay();
            case TRAFFIC -> traffic();
            case JOIN -> join(SessionKeys.SOURCES, MILLION, "2 s");
            case TAKEOVER -> takeover("web");
        }
    }

    private static void row(String what, String measured, String goal) {
        System.out.println("| " + what + " | " + measured + " | " + goal + " |");
    }

    private static String seconds(List<Duration> times) {
        return String.format(
                Locale.ROOT,
                "%s s",
                String.join(
                        " / ",
                        times.stream()
                                .sorted()
                                .map(time -> String.format(Locale.ROOT, "%.2f", time.toNanos() / 1e9))
                                .toList()));
    }

    /* The slower of the two others counts. */
    private void detection() {
        List<Duration> killed = new ArrayList<>();
        List<Duration> frozen = new ArrayList<>();
        List<Duration> cutOff = new ArrayList<>();
        List<NodeProcess> nodes = new ArrayList<>(cluster.startAll(1, 2, 3));
        for (int host = 1; host <= ROUNDS; host++) {
            NodeProcess node = nodes.get(host - 1);
            List<NodeProcess> others =
                    nodes.stream().filter(other -> other != node).toList();
            node.freeze();
            frozen.add(LabCluster.awaitTogether(others));
            node.thaw();
            LabCluster.awaitTogether(nodes);
            cluster.lan().part(host);
            cutOff.add(LabCluster.awaitTogether(others));
            cluster.lan().mend();
            LabCluster.awaitTogether(nodes);
            long killedNanos = System.nanoTime();
            node.kill();
            LabCluster.awaitTogether(others);
            killed.add(Duration.ofNanos(System.nanoTime() - killedNanos));
            nodes.set(host - 1, cluster.start(host));
            LabCluster.awaitTogether(nodes);
        }
        row("a killed node is missed after", seconds(killed), "1 s");
        row("a frozen one", seconds(frozen), "2.5 s");
        row("one that is cut off", seconds(cutOff), "2.5 s");
    }

    private void delay() {
        List<NodeProcess> nodes = cluster.startAll(1, 2, 3);
        delays(nodes, 1, 20 * TOLD_PER_SECOND);
        Delays quiet = delays(nodes, MILLION, 10 * TOLD_PER_SECOND);
        row("a session is known elsewhere, p50 / p99 / longest", text(quiet), "p99 15 ms");
        cluster.lan().lose(5);
        Delays lossy = delays(nodes, 2 * MILLION, LOSSY_SECONDS * TOLD_PER_SECOND);
        row("with 5 % of the packets lost", text(lossy), "p99 300 ms, all 2 s");
    }

    private static Delays delays(List<NodeProcess> nodes, int from, int count) {
        nodes.get(1).tell("hear", from, count);
        nodes.get(0).ask("tell", from, count, TOLD_PER_SECOND);
        return Delays.of(nodes.get(1).answer());
    }

    private static String text(Delays delays) {
        String times = String.format(
                Locale.ROOT,
                "%.1f / %.1f / %.1f ms",
                delays.medianMicros() / 1e3,
                delays.p99Micros() / 1e3,
                delays.longestMicros() / 1e3);
        return delays.missing() == 0 ? times : times + ", " + delays.missing() + " never";
    }

    /* What the first of three nodes sends, and what all send to one that joins. */
    private void traffic() {
        List<NodeProcess> nodes = cluster.startAll(1, 2, 3);
        int client = 1;
        for (int perSecond : List.of(1, TOLD_PER_SECOND, 5 * TOLD_PER_SECOND, 20 * TOLD_PER_SECOND)) {
            int count = perSecond * TOLD_SECONDS;
            long before = cluster.lan().bytesFrom(1);
            nodes.get(0).ask("tell", client, count, perSecond);
            long perPeer = (cluster.lan().bytesFrom(1) - before) / (nodes.size() - 1);
            row(
                    String.format(Locale.ROOT, "sent to each peer with %,d new sessions a second", perSecond),
                    String.format(Locale.ROOT, "%.1f kB/s", perPeer / 1e3 / TOLD_SECONDS),
                    "");
            client += count;
        }
        int sessions = client - 1;
        LabCluster.awaitEqual(nodes, sessions);
        long before = bytesFromAll();
        LabCluster.await(cluster.start(Takeover.HOSTS), state -> state.ready() && state.sessions() == sessions);
        double each = (double) (bytesFromAll() - before) / sessions;
        row("sent to a node that joins, for each session", String.format(Locale.ROOT, "%.1f bytes", each), "");
    }

    private long bytesFromAll() {
        return IntStream.rangeClosed(1, Takeover.HOSTS)
                .mapToLong(cluster.lan()::bytesFrom)
                .sum();
    }

    private void join(SessionKeys keys, int sessions, String goal) {
        List<NodeProcess> nodes = cluster.startAll(1, 2);
        nodes.get(0).ask("assign", keys, 1, sessions, 7);
        LabCluster.awaitEqual(nodes, sessions);
        List<Duration> times = new ArrayList<>();
        List<Duration> started = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            NodeProcess late = cluster.start(3);
            long startNanos = System.nanoTime();
            late.look();
            started.add(Duration.ofNanos(System.nanoTime() - startNanos));
            long joiningNanos = System.nanoTime();
            NodeState state = late.ready();
            times.add(Duration.ofNanos(System.nanoTime() - joiningNanos));
            if (!state.ready() || state.sessions() != sessions) {
                throw new IllegalStateException(
                        late.name() + " is at " + state + " (expected: " + sessions + " sessions)");
            }
            late.kill();
            LabCluster.awaitTogether(nodes);
        }
        row(String.format(Locale.ROOT, "a node that joins is ready with %,d sessions", sessions), seconds(times), goal);
        row("its process took before, to start", seconds(started), "");
    }

    private void takeover(String kind) throws IOException {
        Takeover.Result result = new Takeover(cluster).killOneUnderLoad(kind, LIVE);
        row(
                "new clients of " + kind + " in the second before one of three nodes was killed",
                String.format(Locale.ROOT, "%,d", result.busy().newInLastSecond()),
                "5,000");
        row("all clients of " + kind + " after that", text(result.busy()), "0 moved");
        row("those of the other listener", text(result.bystanders()), "0 moved");
        lost = result.busy().lost() + result.bystanders().lost();
    }

    private static String text(Takeover.Outcome outcome) {
        return String.format(
                Locale.ROOT,
                "%,d came to their backend, %d moved, %d failed; younger than 50 ms: %d and %d moved",
                outcome.kept(),
                outcome.moved(),
                outcome.failed(),
                outcome.youngKept(),
                outcome.youngMoved());
    }
}

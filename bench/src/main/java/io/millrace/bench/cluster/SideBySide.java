package io.millrace.bench.cluster;

import io.millrace.bench.compare.host.CpuTime;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * HAProxy and Millrace, each as one of a pair: what it costs either to learn the same sessions from its peer.
 *
 * <p>Time is the processor time of the learner with all its threads, since other work on the machine does not lengthen that. Memory is
 * HAProxy's resident memory, and Millrace's live objects and buffers: what its heap needs besides does not grow with sessions. Bytes are those on the
 * cable, with all headers; Millrace's are encrypted.
 */
final class SideBySide {
    private static final int CLIENTS = 500_000;
    private static final int ROUNDS = 4;
    /* In which code is compiled, and tables find their size. */
    private static final int WARM_UP = 2;
    private static final int TEACHER = 2;
    private static final String PORT = "10000";

    /** What learning one session costs, on average. */
    private record Costs(double perCpuSecond, double sentBytes, double memoryBytes) {}

    /** Teaches so many clients from a number on, and returns when the learner has them. */
    private interface Teaching {
        void teach(int from);
    }

    private final LabCluster cluster;

    private SideBySide(LabCluster cluster) {
        this.cluster = cluster;
    }

    static void print(LabCluster cluster) throws IOException {
        System.out.println("| | Millrace | HAProxy |\n|---|---|---|");
        SideBySide both = new SideBySide(cluster);
        for (SessionKeys keys : SessionKeys.values()) {
            Costs theirs = both.haproxy(keys);
            Costs ours = both.millrace(keys);
            String what = keys == SessionKeys.SOURCES ? "IPv4 addresses" : "cookies of 32 characters";
            row(what + ": learned per second of processor time", "%,.0f", ours.perCpuSecond(), theirs.perCpuSecond());
            row(what + ": bytes on the cable for each", "%.1f", ours.sentBytes(), theirs.sentBytes());
            row(what + ": memory for each, in bytes", "%.0f", ours.memoryBytes(), theirs.memoryBytes());
        }
    }

    private static void row(String what, String format, double ours, double theirs) {
        System.out.printf(Locale.ROOT, "| %s | " + format + " | " + format + " |%n", what, ours, theirs);
    }

    private Costs haproxy(SessionKeys keys) throws IOException {
        Path template = Path.of(System.getProperty("millrace.home"), "bench", "peers", "sessions-haproxy.cfg");
        Path configuration = cluster.file("haproxy.cfg");
        Files.writeString(
                configuration,
                Files.readString(template)
                        .replace("@LEARNER@", cluster.lan().address(1) + ":" + PORT)
                        .replace("@TEACHER@", cluster.lan().address(TEACHER) + ":" + PORT));
        List<String> peer = LabCluster.java(PeersTeacher.class, cluster.lan().address(1), PORT);
        try (NodeProcess learner =
                        cluster.run(1, "haproxy", List.of("haproxy", "-db", "-f", configuration.toString()));
                NodeProcess teacher = cluster.run(TEACHER, "teacher", peer)) {
            return measure(learner, () -> Proc.residentBytes(learner.pid()), from -> teacher.ask(keys, from, CLIENTS));
        }
    }

    private Costs millrace(SessionKeys keys) {
        try (NodeProcess teacher = cluster.start(TEACHER);
                NodeProcess learner = cluster.start(1)) {
            LabCluster.awaitTogether(List.of(teacher, learner));
            return measure(learner, () -> Long.parseLong(learner.ask("memory")), from -> {
                teacher.ask("assign", keys, from, CLIENTS, 7);
                LabCluster.awaitEqual(List.of(teacher, learner), from - 1 + CLIENTS);
            });
        }
    }

    private Costs measure(NodeProcess learner, LongSupplier memory, Teaching teaching) {
        double cpuSeconds = 0;
        long sentBytes = 0;
        long memoryBytes = 0;
        for (int round = 0; round < ROUNDS; round++) {
            if (round == WARM_UP) {
                memoryBytes = memory.getAsLong();
            }
            CpuTime before = Proc.cpuTime(learner.pid());
            long sentBefore = cluster.lan().bytesFrom(TEACHER);
            teaching.teach(1 + round * CLIENTS);
            if (round >= WARM_UP) {
                cpuSeconds += Proc.cpuTime(learner.pid()).seconds() - before.seconds();
                sentBytes += cluster.lan().bytesFrom(TEACHER) - sentBefore;
            }
        }
        double learned = (double) (ROUNDS - WARM_UP) * CLIENTS;
        return new Costs(learned / cpuSeconds, sentBytes / learned, (memory.getAsLong() - memoryBytes) / learned);
    }
}

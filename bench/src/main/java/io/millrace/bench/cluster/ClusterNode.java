package io.millrace.bench.cluster;

import io.millrace.proxy.net.socket.QuickRetransmission;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.engine.EngineSettings;
import io.millrace.sessionsync.engine.EngineState;
import io.millrace.sessionsync.engine.Replication;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.replicate.ReplicaState;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.SessionReader;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * A node's part in a cluster without its proxy: a process that does what it reads and says what came of it, line by line, until
 * there is nothing more to read.
 *
 * <p>Arguments: its name, the file of its certificate, how many milliseconds its clock is ahead, where it listens, and where the others do.
 * <br>Time: that of {@link System#nanoTime}, which is the same in all processes of a machine.
 */
public final class ClusterNode {
    /** That of nodes whose configuration says nothing else. */
    private static final String CLUSTER = "millrace";

    private static final long MOST_SESSIONS = 12_000_000;
    private static final int RING = 1 << 16;
    /** In one look at what was told: more are not under way. */
    private static final int MOST_MISSED = 2_000;

    /** As many clients as a ring and a window of changes do not coalesce. */
    static final int FLOODED = 200_000;

    private static final long IDLE_MILLIS = TimeUnit.MINUTES.toMillis(30);
    /** As long as it is ready for having all, and not since time is over. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Replication replication;
    private final Publisher publisher;
    private long floodChanges;

    private ClusterNode(Replication replication) {
        this.replication = replication;
        this.publisher = replication.thread().replica().newPublisher(RING);
    }

    public static void main(String[] args) throws IOException, EngineException {
        Member self = new Member(args[0], System.nanoTime());
        long aheadMillis = Long.parseLong(args[2]);
        List<InetSocketAddress> addresses = new ArrayList<>();
        for (int i = 3; i < args.length; i++) {
            int colon = args[i].lastIndexOf(':');
            addresses.add(
                    new InetSocketAddress(args[i].substring(0, colon), Integer.parseInt(args[i].substring(colon + 1))));
        }
        List<TableShape> tables = Stream.of(SessionKeys.values())
                .map(keys -> TableShape.of(keys.sharedTable(), keys.kind(), IDLE_MILLIS, 0, MOST_SESSIONS))
                .toList();
        Settings usual = Settings.of(self, tables);
        Settings settings =
                new Settings(self, tables, usual.logChanges(), usual.compareEveryNanos(), PATIENCE_NANOS, usual.seed());
        Replication replication = Replication.start(
                new EngineSettings(
                        CLUSTER,
                        self,
                        addresses.get(0),
                        Detection.LAN,
                        Authority.context(Path.of(args[1])),
                        new QuickRetransmission()),
                settings,
                addresses,
                record -> {},
                () -> System.currentTimeMillis() + aheadMillis);
        try (replication;
                BufferedReader commands =
                        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            ClusterNode node = new ClusterNode(replication);
            for (String line = commands.readLine(); line != null; line = commands.readLine()) {
                System.out.println(node.answer(line.split(" ")));
            }
        }
    }

    private String answer(String[] words) {
        return switch (words[0]) {
            case "look" -> look();
            case "ready" -> ready();
            case "assign" ->
                assign(SessionKeys.valueOf(words[1]), number(words, 2), number(words, 3), number(words, 4));
            case "count" -> count(SessionKeys.valueOf(words[1]), number(words, 2), number(words, 3), number(words, 4));
            case "tell" -> tell(number(words, 1), number(words, 2), number(words, 3));
            case "flood" -> flood(number(words, 1));
            case "hear" -> hear(number(words, 1), number(words, 2));
            default -> throw new IllegalArgumentException("command: " + words[0]);
        };
    }

    private static int number(String[] words, int index) {
        return Integer.parseInt(words[index]);
    }

    private SessionTable table(SessionKeys keys) {
        return replication.thread().replica().tableOrNull(keys.sharedTable());
    }

    private String look() {
        EngineState engine = replication.engine();
        ReplicaState state = replication.thread().state();
        return new NodeState(
                        engine.members().size(),
                        state.ready(),
                        replication.thread().replica().sessions(),
                        table(SessionKeys.SOURCES).root()
                                ^ table(SessionKeys.COOKIES).root(),
                        state.peers().stream()
                                .mapToLong(ReplicaState.PeerState::lag)
                                .max()
                                .orElse(0),
                        engine.queuedBytes(),
                        engine.failures(),
                        state.overruns(),
                        state.reason())
                .toString();
    }

    /** How it stands as soon as it is ready. */
    private String ready() {
        try {
            replication.thread().awaitReady(TimeUnit.NANOSECONDS.toMillis(PATIENCE_NANOS));
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        return look();
    }

    /** Assigns clients to an endpoint, as quickly as they are taken. */
    private String assign(SessionKeys keys, int from, int count, long endpoint) {
        for (int client = from; client < from + count; client++) {
            publish(keys, client, endpoint);
        }
        return "assigned";
    }

    private void publish(SessionKeys keys, int client, long endpoint) {
        long key = keys.key(client);
        while (!publisher.assigned(keys.sharedTable(), 0, key, endpoint)) {
            LockSupport.parkNanos(100_000);
        }
    }

    /** How many clients are assigned to that endpoint. */
    private String count(SessionKeys keys, int from, int count, long endpoint) {
        SessionReader reader = table(keys).newReader();
        long now = System.nanoTime();
        return Long.toString(IntStream.range(from, from + count)
                .filter(client -> reader.endpoint(0, keys.key(client), now) == endpoint)
                .count());
    }

    /** Assigns clients at a rate, each to the moment at which that was. */
    private String tell(int from, int count, int perSecond) {
        long began = System.nanoTime();
        for (int i = 0; i < count; i++) {
            long due = began + i * TimeUnit.SECONDS.toNanos(1) / perSecond;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
            publish(SessionKeys.SOURCES, from + i, System.nanoTime());
        }
        return "told";
    }

    /** Binds clients in turn, each time to another endpoint, as quickly as that is taken; how many changes that were. */
    private String flood(int seconds) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        long before = floodChanges;
        while (System.nanoTime() - end < 0) {
            publish(SessionKeys.COOKIES, 1 + (int) (floodChanges % FLOODED), 1 + floodChanges / FLOODED);
            floodChanges++;
        }
        return Long.toString(floodChanges - before);
    }

    /** How long after they were told clients are known here, see {@link Delays}. They are looked for in the order of their numbers. */
    private String hear(int from, int count) {
        SessionReader reader = table(SessionKeys.SOURCES).newReader();
        Histogram micros = new Histogram(3);
        BitSet awaited = new BitSet();
        awaited.set(from, from + count);
        long end = System.nanoTime() + PATIENCE_NANOS;
        while (!awaited.isEmpty() && System.nanoTime() - end < 0) {
            int missed = 0;
            for (int client = awaited.nextSetBit(0);
                    client >= 0 && missed < MOST_MISSED;
                    client = awaited.nextSetBit(client + 1)) {
                long told = reader.endpoint(0, SessionKeys.SOURCES.key(client), System.nanoTime());
                if (told == 0) {
                    missed++;
                } else {
                    micros.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - told));
                    awaited.clear(client);
                }
            }
            LockSupport.parkNanos(100_000);
        }
        return new Delays(
                        awaited.cardinality(),
                        micros.getValueAtPercentile(50),
                        micros.getValueAtPercentile(99),
                        micros.getMaxValue())
                .toString();
    }
}

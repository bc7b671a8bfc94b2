package io.millrace.bench;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionReader;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import io.millrace.sessionsync.table.Voids;
import io.millrace.sessionsync.wire.FrameHandler;
import io.millrace.sessionsync.wire.FrameReader;
import io.millrace.sessionsync.wire.FrameWriter;
import io.millrace.sessionsync.wire.Refusal;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The time a session takes at each station of its way to another node, in a table of a million.
 *
 * <p>Run: {@code bench/jmh.sh SessionSync}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(value = 1, jvmArgsAppend = "-XX:MaxDirectMemorySize=2g")
public class SessionSyncBenchmark implements FrameHandler, Publisher.Drain {

    private static final int BATCH = 1_000;
    private static final long NOON = 1_800_000_000_000L;
    private static final long ENDPOINT = Mix.endpoint("api", "10.0.0.1:8080");
    private static final byte[] COOKIE = "0123456789abcdef0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

    /** A power of two. */
    @Param("1048576")
    public int size = 1 << 20;

    private final HybridClock clock = new HybridClock();
    private final KeyedHash keyed = new KeyedHash(1, 2);
    private final Publisher publisher = new Publisher(1 << 14);
    private final FrameReader reader = new FrameReader(Pace.UNBROKEN);
    private final Entries batch = new Entries();
    private SessionTable table;
    private SessionReader lookUps;
    private byte[] frame;
    private long turn;
    private long drained;

    @Setup
    public void fill() {
        table = new SessionTable(
                TableShape.of(1, KeyKind.IPV4, 600_000, 0, 2 * size), new Voids(), new HybridClock(), 1, Pace.UNBROKEN);
        lookUps = table.newReader();
        for (long key = 0; key < size; key++) {
            table.assign(0, key, ENDPOINT, 0, NOON);
        }
        fillBatch();
        frame = new FrameWriter(Pace.UNBROKEN)
                .begin(1, true)
                .range(1, 0, BATCH)
                .entries(1, KeyKind.IPV4, batch)
                .end();
    }

    @Benchmark
    public long lookUp() {
        return lookUps.endpoint(0, next(), 0);
    }

    /** On the side of the event loop, with the emptying of the ring in it. */
    @Benchmark
    public long publish() {
        if (!publisher.assigned(1, 0, ++turn, ENDPOINT)) {
            publisher.drain(this, Integer.MAX_VALUE);
        }
        return turn;
    }

    @Benchmark
    public long hashOfACookie() {
        return keyed.hash64(COOKIE, 0, COOKIE.length);
    }

    /** A new assignment of a key that is there, on the thread of replication. */
    @Benchmark
    public Object assign() {
        long key = next();
        return table.assign(0, key, ENDPOINT + (++turn >>> 20), 0, NOON + turn);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH)
    public Refusal decode() {
        return reader.read(frame, 0, frame.length, this);
    }

    private void fillBatch() {
        for (int i = 0; i < BATCH; i++) {
            long key = Mix.of(++turn) >>> 32;
            batch.add(0, key, clock.now(NOON + (i >> 7)), Mix.of(i % 100 + 1));
            batch.describe(7, false, false, 0, 0);
        }
    }

    /* An odd step: every key in turn, and no two neighbours after each other. */
    private long next() {
        turn = turn + 40_503 & size - 1;
        return turn;
    }

    @Override
    public void onBound(long name, long hi, long lo, long endpoint) {
        drained += lo;
    }

    @Override
    public void onAssigned(long name, long hi, long lo, long endpoint) {
        drained += lo;
    }

    @Override
    public void onVoided(long name, long hi, long lo) {
        drained -= lo;
    }

    @Override
    public boolean onBegin(long incarnation, boolean ready) {
        return true;
    }

    @Override
    public void onEntries(long name, Entries entries) {
        drained += entries.size();
    }

    @Override
    public void onRange(int stream, long from, long to) {
        drained += to;
    }

    @Override
    public void onOpen(int stream, long start) {}

    @Override
    public void onAck(int stream, long incarnation, long position, long missingUpTo) {}

    @Override
    public void onControl(ControlRecord record) {}

    @Override
    public void onRoots(long round, long controlRoot, long[] tables, long[] roots, int count) {}

    @Override
    public void onDiffering(long round, boolean control, long[] tables, int count, boolean whole) {}

    @Override
    public void onMids(long round, long name, long[] sums, int count, boolean whole) {}

    @Override
    public void onLeaves(long round, long name, int mid, long[] sums, int count) {}

    @Override
    public void onDiff(long round, long name, int mid, long[] bits, int count) {}

    @Override
    public void onPull(long request, long name, int fromLeaf, int toLeaf) {}

    @Override
    public void onPiece(long request, int part, boolean last) {}

    @Override
    public void onEnd() {}
}

package io.millrace.bench;

import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.backend.session.SessionSeat;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What a worker pays for a client at a pool's table: for one that it knows, and for a new one, with what the table's thread does about
 * that.
 *
 * <p>Run: {@code bench/jmh.sh SessionSeat}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class SessionSeatBenchmark {

    private static final long NOON = 1_800_000_000_000L;
    private static final int KNOWN = 100_000;
    private static final int A_TURN = 10_000;

    private Replica replica;
    private SessionSeat seat;
    private long nowNanos = TimeUnit.DAYS.toNanos(1);
    private long clients;

    @Setup
    public void sit() {
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("pool.yaml", """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: tcp, pool: p } ]
                pools: [ { name: p, affinity: { table: { on: source } }, zones: [ { name: z, endpoints: [ "10.0.0.1:80" ] } ] } ]
                """);
        List<PoolConfig> pools = valid.config().pools();
        replica = Replica.alone(Settings.alone(new Member("node", 1)));
        replica.onMembers(List.of(), nowNanos);
        replica.tables(PoolTables.shapes(pools), nowNanos, NOON);
        PoolTables tables = new PoolTables(replica, 1, new HashSecret(1, 2), () -> nowNanos);
        seat = tables.seats(tables.of(pools)).seatOrNull("p", 0);
        while (clients < KNOWN) {
            newClient();
        }
        turn();
        nowNanos += TimeUnit.SECONDS.toNanos(2);
    }

    private void turn() {
        nowNanos += TimeUnit.MILLISECONDS.toNanos(5);
        replica.turn(nowNanos, NOON);
    }

    @Benchmark
    public long knownClient() {
        nowNanos++;
        return seat.endpoint(KeyKind.IPV4, nowNanos * 40_503 % KNOWN, nowNanos);
    }

    @Benchmark
    public long newClient() {
        long client = clients++ & 0xffff_ffffL;
        if (client % A_TURN == 0) {
            turn();
        }
        return seat.endpoint(KeyKind.IPV4, client, nowNanos) + seat.bind(KeyKind.IPV4, client, 7, nowNanos);
    }
}

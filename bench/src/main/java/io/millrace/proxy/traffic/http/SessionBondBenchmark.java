package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolCookies;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
 * The time to find the endpoint, of 1,000, to which a table leads a client, and to pick it: one of 10,000 clients after the other, so that
 * what is read is not always in the nearest cache. By a cookie, that of reading the head comes with it, which {@link BondBenchmark#headAlone}
 * has too.
 *
 * <p>Run: {@code bench/jmh.sh SessionBond}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class SessionBondBenchmark {
    private static final int ENDPOINTS = 1_000;
    private static final int CLIENTS = 10_000;
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long NOON_MILLIS = 1_800_000_000_000L;

    private final RequestHead head = new RequestHead(new HeadRules(64 * 1024, 16 * 1024, 100, UnderscoreNames.DROP));
    private final Client[] clients = new Client[CLIENTS];
    private final byte[][] requests = new byte[CLIENTS][];
    private Worker worker;
    private Bond bond;
    private Pool bySource;
    private Pool byCookie;
    private long nowNanos;
    private int next;

    /** The worker's loop has ended before anything is set in its wheel, which is the benchmark's alone then. */
    @Setup
    public void open() {
        Workers workers = new Workers(1, Transport.NIO, 1, 0);
        worker = workers.all().get(0);
        nowNanos = worker.nowNanos();
        workers.close();
        bond = new Bond(worker);
        for (int client = 0; client < CLIENTS; client++) {
            InetSocketAddress address = new InetSocketAddress("10.1." + client / 250 + "." + client % 250, 4000);
            clients[client] = Client.of(address, address);
            requests[client] = ("GET / HTTP/1.1\r\nHost: a\r\nCookie: theme=dark; SID=%032x\r\n\r\n".formatted(client))
                    .getBytes(StandardCharsets.US_ASCII);
        }
        fill();
    }

    private void fill() {
        List<PoolConfig> configs = configs();
        Replica replica = Replica.alone(Settings.alone(new Member("node", 1)));
        PoolTables tables = new PoolTables(replica, 1, new HashSecret(1, 2), () -> nowNanos);
        replica.onMembers(List.of(), nowNanos);
        replica.tables(PoolTables.shapes(configs), nowNanos, NOON_MILLIS);
        Pools pools =
                Pools.none(1, 1).next(configs, null, Map.of(), PoolCookies.random(), tables.seats(tables.of(configs)));
        bySource = pools.named("source");
        byCookie = pools.named("cookie");
        for (int client = 0; client < CLIENTS; client++) {
            byAddress(client);
            byCookie(client);
            if (client % 1000 == 0) {
                turn(replica);
            }
        }
        turn(replica);
        nowNanos += TimeUnit.SECONDS.toNanos(2);
    }

    private void turn(Replica replica) {
        nowNanos += TURN_NANOS;
        replica.turn(nowNanos, NOON_MILLIS);
    }

    private static List<PoolConfig> configs() {
        String zones = IntStream.range(0, ENDPOINTS)
                .mapToObj(index -> "\"10.0.%d.%d:80\"".formatted(index / 250, 1 + index % 250))
                .collect(Collectors.joining(", ", "zones: [ { name: z, endpoints: [ ", " ] } ]"));
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: source } ]
                pools:
                  - { name: source, affinity: { table: { on: source } }, %1$s }
                  - { name: cookie, affinity: { table: { on: { cookie: SID } } }, %1$s }
                """.formatted(zones);
        if (ConfigReader.read("pool.yaml", text) instanceof ConfigReader.Valid valid) {
            return valid.config().pools();
        }
        throw new IllegalStateException("not a configuration: " + text);
    }

    private int next() {
        next = next + 1 < CLIENTS ? next + 1 : 0;
        return next;
    }

    @Benchmark
    public Endpoint byAddress() {
        return byAddress(next());
    }

    private Endpoint byAddress(int client) {
        return pick(bySource, clients[client]);
    }

    @Benchmark
    public Endpoint byCookie() {
        return byCookie(next());
    }

    private Endpoint byCookie(int client) {
        byte[] request = requests[client];
        head.reset();
        System.arraycopy(request, 0, head.room(request.length), 0, request.length);
        head.fed(request.length);
        if (head.advance() != Progress.COMPLETE) {
            throw new IllegalStateException(String.valueOf(head.refusal()));
        }
        return pick(byCookie, clients[0]);
    }

    private Endpoint pick(Pool pool, Client client) {
        nowNanos += 100;
        bond.read(pool, head, client, nowNanos);
        Endpoint picked = bond.pickOrNull(pool, worker, null, 0, nowNanos);
        bond.end();
        return picked;
    }
}

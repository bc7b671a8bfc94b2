package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.pool.PoolHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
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
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The time to find the endpoint, of 1,000, that a client is bound to by a cookie, to take that cookie out, and to pick; reading the
 * head, which is in the other benchmarks, comes with it since the cookie is taken out of it.
 *
 * <p>Run: {@code bench/jmh.sh Bond}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class BondBenchmark {
    private static final int SIZE = 1_000;

    private static final HeadRules RULES = new HeadRules(64 * 1024, 16 * 1024, 100, UnderscoreNames.DROP);
    private static final Client CLIENT =
            Client.of(new InetSocketAddress("192.0.2.7", 4000), new InetSocketAddress("192.0.2.1", 80));

    private final RequestHead head = new RequestHead(RULES);
    private Bond bond;
    private Workers workers;
    private Worker worker;
    private Pool pool;
    private byte[] bound;
    private byte[] forged;
    private byte[] none;
    private long nowNanos;

    @Setup
    public void open() {
        workers = new Workers(1, Transport.NIO, 1, 0);
        worker = workers.all().get(0);
        bond = new Bond(worker);
        pool = pool();
        none = request("");
        take(none);
        String cookie = new String(
                bond.answeredOrNull(new ResponseHead(RULES), pool.endpoints().get(SIZE / 2), false, nowNanos),
                StandardCharsets.US_ASCII);
        bound = request("; " + cookie.substring(0, cookie.indexOf(';')));
        forged = request("; LB=AAAAAAAAAAAAAAAAAAAAAA");
        nowNanos = worker.nowNanos();
    }

    @TearDown
    public void close() {
        workers.close();
    }

    private static Pool pool() {
        String endpoints = IntStream.range(0, SIZE)
                .mapToObj(index -> "\"10.0.%d.%d:80\"".formatted(index / 250, 1 + index % 250))
                .collect(Collectors.joining(", "));
        String text = """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: p } ]
                pools: [ { name: p, affinity: { cookie: LB }, zones: [ { name: z, endpoints: [ %s ] } ] } ]
                """.formatted(endpoints);
        if (ConfigReader.read("pool.yaml", text) instanceof ConfigReader.Valid valid) {
            Pool pool = Pools.none(1, 1)
                    .next(valid.config().pools(), null, Map.of())
                    .named("p");
            pool.route(PoolHealth.initial(pool.plan()));
            return pool;
        }
        throw new IllegalStateException("not a configuration: " + text);
    }

    private static byte[] request(String cookie) {
        String text = "GET / HTTP/1.1\r\nHost: a\r\nCookie: session=0123456789abcdef; theme=dark" + cookie + "\r\n\r\n";
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void take(byte[] request) {
        head.reset();
        System.arraycopy(request, 0, head.room(request.length), 0, request.length);
        head.fed(request.length);
        if (head.advance() != Progress.COMPLETE) {
            throw new IllegalStateException(String.valueOf(head.refusal()));
        }
        bond.read(pool, head, CLIENT, nowNanos);
    }

    @Benchmark
    public Endpoint bound() {
        return pick(bound);
    }

    @Benchmark
    public Endpoint forged() {
        return pick(forged);
    }

    @Benchmark
    public Endpoint withoutCookie() {
        return pick(none);
    }

    private Endpoint pick(byte[] request) {
        take(request);
        nowNanos += 100;
        return bond.pickOrNull(pool, worker, null, 0, nowNanos);
    }

    /** The head alone, to be taken off the others. */
    @Benchmark
    public Progress headAlone() {
        head.reset();
        System.arraycopy(bound, 0, head.room(bound.length), 0, bound.length);
        head.fed(bound.length);
        return head.advance();
    }
}

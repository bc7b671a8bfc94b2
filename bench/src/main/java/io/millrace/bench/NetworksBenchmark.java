package io.millrace.bench;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.client.Networks;
import java.net.InetAddress;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The time to find out whether a client may connect, among so many blocks of addresses.
 *
 * <p>Run: {@code bench/jmh.sh Networks}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class NetworksBenchmark {
    private static final int CLIENTS = 1 << 12;

    @Param({"10", "10000"})
    public int size = 10_000;

    private final InetAddress[] clients = new InetAddress[CLIENTS];
    private Networks networks;
    private int next;

    @Setup
    public void build() {
        Random random = new Random(1);
        List<Cidr> blocks = IntStream.range(0, size)
                .mapToObj(i -> new Cidr(IpLiteral.ofBytes(new byte[] {(byte) (i >> 8), (byte) i, 0, 0}), 24))
                .toList();
        networks = new Networks(List.of(), blocks, true);
        for (int i = 0; i < CLIENTS; i++) {
            byte[] address = new byte[4];
            random.nextBytes(address);
            clients[i] = IpLiteral.ofBytes(address);
        }
    }

    @Benchmark
    public boolean contains() {
        return networks.contains(clients[next++ & CLIENTS - 1]);
    }
}

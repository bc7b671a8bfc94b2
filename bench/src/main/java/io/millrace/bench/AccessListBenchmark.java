package io.millrace.bench;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.traffic.client.Networks;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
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
 * The time to look up a random client in a deny list of random addresses.
 *
 * <p>Run: {@code bench/jmh.sh AccessList}.
 */
@NullMarked
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class AccessListBenchmark {
    private static final int CLIENTS = 1 << 16;

    @Param({"1", "100000"})
    public int denied = 100_000;

    @Param({"4", "16"})
    public int addressBytes = 4;

    private final Random random = new Random(1);
    private Networks allowed = new Networks(List.of(), List.of(), true);
    private byte[][] clients = {};
    private int next;

    @Setup
    public void build() {
        List<Cidr> blocks = Stream.generate(this::address)
                .limit(denied)
                .map(address -> new Cidr(IpLiteral.ofBytes(address), Byte.SIZE * addressBytes))
                .toList();
        allowed = new Networks(List.of(), blocks, true);
        clients = Stream.generate(this::address).limit(CLIENTS).toArray(byte[][]::new);
    }

    private byte[] address() {
        byte[] address = new byte[addressBytes];
        random.nextBytes(address);
        return address;
    }

    @Benchmark
    public boolean lookUp() {
        return allowed.contains(clients[next++ & (CLIENTS - 1)]);
    }
}

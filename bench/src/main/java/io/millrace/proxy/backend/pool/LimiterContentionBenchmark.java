package io.millrace.proxy.backend.pool;

import io.millrace.bench.Contention;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Takes and releases a slot at one of eight endpoints, whose limit is never reached. */
@NullMarked
public class LimiterContentionBenchmark extends Contention {

    private final Pool pool = pools(IntStream.rangeClosed(1, 8)
                    .mapToObj(host -> "10.0.0." + host + ":80")
                    .collect(Collectors.joining(
                            ", ", "[ { name: a, limits: { per-endpoint: 1000 }, endpoints: [ ", " ] } ]")))
            .named("a");
    private final List<Worker> workers;

    public LimiterContentionBenchmark() {
        Workers stopped = new Workers(MAX_THREADS, Transport.NIO, 1, 0);
        workers = stopped.all();
        stopped.close();
        pool.counters().limiter().follow(pool, 0);
    }

    @Override
    protected long operate(int thread, long count) {
        EndpointSlot slot = new EndpointSlot(workers.get(thread), pool, null);
        Endpoint preferred = pool.endpoints().get((int) (count % 8));
        Endpoint picked = slot.pick(pool, null, () -> slot.assign(pool, preferred));
        slot.release();
        return Objects.requireNonNull(picked).address().getPort();
    }
}

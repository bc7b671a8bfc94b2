package io.millrace.proxy.backend.session;

import io.millrace.bench.Contention;
import org.jspecify.annotations.NullMarked;

/** Records the endpoint of a new sticky session. */
@NullMarked
public class NewSessionContentionBenchmark extends Contention {
    private final Recent recent = new Recent(System::nanoTime);

    @Override
    protected long operate(int thread, long count) {
        return recent.add(1, (count * MAX_THREADS + thread) * 0x9E3779B97F4A7C15L, 7, System.nanoTime());
    }
}

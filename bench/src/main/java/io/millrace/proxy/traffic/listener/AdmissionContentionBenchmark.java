package io.millrace.proxy.traffic.listener;

import io.millrace.bench.Contention;
import org.jspecify.annotations.NullMarked;

/** Counts a connection in and out of the node's limit. A listener's limit works the same way. */
@NullMarked
public class AdmissionContentionBenchmark extends Contention {
    private final Admission admission = new Admission(10_000);

    @Override
    protected long operate(int thread, long count) {
        boolean entered = admission.tryEnter();
        admission.leave();
        return entered ? 1 : 0;
    }
}

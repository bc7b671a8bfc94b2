package io.millrace.proxy.net.bandwidth;

import io.millrace.bench.Contention;
import org.jspecify.annotations.NullMarked;

/** Passes 2 KB through a bandwidth group whose rate is never reached. */
@NullMarked
public class ShaperContentionBenchmark extends Contention {

    private final Shaper shaper = new Shaper(10_000_000_000_000L, System.nanoTime());
    private final ThreadLocal<Shaper.Flow> flows = ThreadLocal.withInitial(UnqueuedFlow::new);

    private static final class UnqueuedFlow extends Shaper.Flow {
        @Override
        void onGranted(int bytes) {
            throw new IllegalStateException("the rate was reached");
        }

        @Override
        void startTicking(Shaper shaper) {
            throw new IllegalStateException("the rate was reached");
        }
    }

    @Override
    protected long operate(int thread, long count) {
        return shaper.take(flows.get(), 2048, System.nanoTime());
    }
}

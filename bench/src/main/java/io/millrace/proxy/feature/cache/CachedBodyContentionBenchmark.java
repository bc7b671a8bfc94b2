package io.millrace.proxy.feature.cache;

import io.millrace.bench.Contention;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Takes and releases a reference to one cached body, as each hit does. */
@NullMarked
public class CachedBodyContentionBenchmark extends Contention {
    private final StoredBody body = Objects.requireNonNull(StoredBody.begin(new CacheMemory(1 << 20, bytes -> {}), 0));

    @Override
    protected long operate(int thread, long count) {
        boolean retained = body.tryRetain();
        body.release();
        return retained ? 1 : 0;
    }
}

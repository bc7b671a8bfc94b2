package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.net.loop.StripedLongs;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the requests of a split. The first ones share a sequence, so that even a few follow the weights. After that
 * each worker counts alone, and follows the weights by itself. Threading: any thread.
 */
@NullMarked
final class SplitSequence {
    static final int SHARED_REQUESTS = 10_000;

    private final AtomicLong shared = new AtomicLong();
    private volatile @Nullable StripedLongs striped;

    long next() {
        StripedLongs own = striped;
        if (own != null) {
            return SHARED_REQUESTS + own.getAndIncrement(StripedLongs.ownStripe());
        }
        long number = shared.getAndIncrement();
        if (number == SHARED_REQUESTS - 1) {
            striped = new StripedLongs();
        }
        return number;
    }
}

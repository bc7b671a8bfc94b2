package io.millrace.proxy.net.bandwidth;

import io.millrace.proxy.net.loop.StripedLongs;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Bytes that a {@link Shaper} has charged in advance, which workers spend without its lock.
 *
 * <p>Threading: {@link #trySpend} on any worker; all else under the shaper's lock.
 */
@NullMarked
final class WorkerCredit {
    private final StripedLongs unspent = new StripedLongs();
    private final long[] loans = new long[StripedLongs.STRIPES];
    private long lentBytes;

    boolean trySpend(int bytes) {
        return unspent.trySubtract(StripedLongs.ownStripe(), bytes);
    }

    /** Sets the credit of the calling worker, and returns by how much it has grown. */
    long renew(long bytes) {
        return bytes - replace(StripedLongs.ownStripe(), bytes);
    }

    /** Ends all credit, and returns the bytes that were left of it. */
    long recall() {
        long bytes = 0;
        for (int stripe = 0; lentBytes > 0; stripe++) {
            bytes += replace(stripe, 0);
        }
        return bytes;
    }

    private long replace(int stripe, long bytes) {
        lentBytes += bytes - loans[stripe];
        loans[stripe] = bytes;
        return unspent.getAndSet(stripe, bytes);
    }

    /** The sum of each worker's last credit, spent or not. */
    long lentBytes() {
        return lentBytes;
    }

    long unspentBytes() {
        return IntStream.range(0, loans.length).mapToLong(unspent::get).sum();
    }
}

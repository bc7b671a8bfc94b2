package io.millrace.proxy.feature.forwarding;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;

/**
 * Fills the bucket map by Maglev hashing with a quota for each endpoint. Nodes with the same shares get the same map,
 * and a change of shares moves few other buckets.
 */
@NullMarked
final class Buckets {
    /** A prime, so that steps of any length visit every bucket. */
    static final int COUNT = 16_381;

    private static final class Claim {
        final int value;
        final int step;
        int bucket;
        long quota;

        Claim(Share share, long quota) {
            this.value = share.value();
            this.bucket = (int) ((share.identity() >>> 32) % COUNT);
            this.step = 1 + (int) ((share.identity() & 0xffff_ffffL) % (COUNT - 1));
            this.quota = quota;
        }
    }

    /**
     * The part of one endpoint.
     *
     * @param identity a hash that is the same on all nodes
     * @param value what its buckets get; not 0
     */
    record Share(long identity, double weight, int value) {}

    private Buckets() {}

    /** Without shares, all buckets are 0. */
    static int[] fill(List<Share> shares) {
        List<Share> ordered = shares.stream()
                .sorted(Comparator.comparingLong(Share::identity))
                .toList();
        double total = ordered.stream().mapToDouble(Share::weight).sum();
        Queue<Claim> turns = new ArrayDeque<>();
        double sum = 0;
        long given = 0;
        for (Share share : ordered) {
            sum += share.weight();
            long end = Math.round(sum / total * COUNT);
            if (end > given) {
                turns.add(new Claim(share, end - given));
            }
            given = end;
        }
        int[] buckets = new int[COUNT];
        for (Claim claim = turns.poll(); claim != null; claim = turns.poll()) {
            while (buckets[claim.bucket] != 0) {
                claim.bucket = (claim.bucket + claim.step) % COUNT;
            }
            buckets[claim.bucket] = claim.value;
            if (--claim.quota > 0) {
                turns.add(claim);
            }
        }
        return buckets;
    }
}

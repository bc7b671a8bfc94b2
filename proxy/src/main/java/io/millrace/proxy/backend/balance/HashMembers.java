package io.millrace.proxy.backend.balance;

import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Indexes with their weights and with what they are, in the one order that every node has them in: by identity.
 *
 * <p>Threading: immutable. Limits: what is written in which order in a file has no part in it.
 */
public final class HashMembers {

    /** By position: the index. */
    final int[] indexes;

    /** By position, above 0. */
    final int[] weights;

    /** By position, ascending. */
    final long[] identities;

    /** The sum of all weights. */
    final long totalWeight;

    private HashMembers(int[] positions, int[] indexes, int[] weights, long[] identityOfIndex) {
        this.indexes = IntStream.of(positions).map(at -> indexes[at]).toArray();
        this.weights = IntStream.of(positions).map(at -> weights[at]).toArray();
        this.identities = IntStream.of(this.indexes)
                .mapToLong(index -> identityOfIndex[index])
                .toArray();
        this.totalWeight = IntStream.of(this.weights).asLongStream().sum();
    }

    /**
     * Members of which each has the weight at its own position in {@code weights}; a weight of 0 leaves one out.
     *
     * @param identityOfIndex by index, a hash of what tells it from all others everywhere, see {@link HashKey}
     */
    public static HashMembers of(int[] indexes, int[] weights, long[] identityOfIndex) {
        int[] positions = IntStream.range(0, indexes.length)
                .filter(at -> weights[at] > 0)
                .boxed()
                .sorted(Comparator.comparingLong(at -> identityOfIndex[indexes[at]]))
                .mapToInt(Integer::intValue)
                .toArray();
        return new HashMembers(positions, indexes, weights, identityOfIndex);
    }

    int size() {
        return indexes.length;
    }
}

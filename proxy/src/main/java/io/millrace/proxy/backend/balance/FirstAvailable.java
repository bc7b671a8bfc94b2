package io.millrace.proxy.backend.balance;

/**
 * The first one that is eligible, in the order of the file: the others wait in reserve.
 *
 * <p>Threading: one event loop. Time: O(1), and one look at each before it that is not eligible.
 * <br>Limits: weights are for those who share; here they mean nothing, save that one that comes back slowly gets only the part of the
 * picks that its slow start has reached, and the next one the rest.
 */
public final class FirstAvailable implements Balancer {

    private final int[] indexes;
    private final double[] parts;
    private final SmoothShares walk;

    /**
     * @param indexes in order
     * @param parts by position, which part of the picks it may have, 0 to 1
     * @param begin where the walk over the parts begins, see {@link SmoothShares}
     */
    public FirstAvailable(int[] indexes, double[] parts, long begin) {
        this.indexes = indexes;
        this.parts = parts;
        this.walk = new SmoothShares(begin);
    }

    @Override
    public int pick(Candidates candidates, long key) {
        for (int at = 0; at < indexes.length; at++) {
            boolean candidate = candidates.eligible(indexes[at]) && (parts[at] >= 1 || walk.next() < parts[at]);
            if (candidate && candidates.tryTake(indexes[at])) {
                return indexes[at];
            }
        }
        return draw(candidates, key);
    }

    @Override
    public int draw(Candidates candidates, long key) {
        for (int index : indexes) {
            if (candidates.tryTake(index)) {
                return index;
            }
        }
        return -1;
    }
}

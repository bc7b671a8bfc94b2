package io.millrace.proxy.backend.balance;

import java.util.stream.IntStream;

/**
 * Rendezvous hashing, the highest random weight: every index casts a lot for the key, and the best lot wins.
 *
 * <p>Exact where a table is not: a change moves no key but those that it must, and keys are shared by weight to any number of digits.
 *
 * <p>Threading: one event loop. Time: O(n), about 4 ns for each.
 * <br>Spec: Thaler, Ravishankar, "Using name-based mappings to increase hit rates", 1998; weights by Schindelhauer, Schomaker, "Weighted
 * distributed hash tables", 2005.
 */
public final class Rendezvous implements Balancer {

    /*
     * A lot is -ln(u) / weight of a hash u of key and identity from 0 to 1, the smallest one wins: a heavier index is as if there were more of it.
     *
     * With v = 1 - u that is v + v²/2 + v³/3 + …, of which the first two make a quick estimate that is never above the lot. Who is first by
     * estimates is first indeed where the second one's is not below the first one's lot. Else all lots are worked out: once in a hundred picks of 16,
     * once in 13 of three.
     *
     * Two machines, or an interpreter and a compiler, may disagree on the last digit of a logarithm. That decides only where two
     * lots are equal to 15 digits, which no key will live to see.
     */
    private static final long ONE_BITS = Double.doubleToLongBits(1);

    /** The estimate that stands for 1 with the least of the weights: the largest, for 1.5, is below {@link #NO_LOT}. */
    private static final long ONE = 1L << 30;

    private static final int NO_LOT = Integer.MAX_VALUE;

    private final HashMembers members;
    private final LoadBound bound;
    private final double[] ofWeight;

    /** By position: {@link #ofWeight} in the scale of estimates. */
    private final long[] scaledOfWeight;

    /** How large the estimate of a lot of 1 is. */
    private final double scale;

    /** The last bits of an estimate, which say whose it is. */
    private final int positionBits;

    /**
     * @param loads what is bounded; null for no bound
     * @param factor of the share, at least 1
     */
    public Rendezvous(HashMembers members, Loads loads, double factor) {
        long least = IntStream.of(members.weights).min().orElse(1);
        this.members = members;
        this.bound = new LoadBound(members, loads, factor);
        this.ofWeight = IntStream.of(members.weights)
                .mapToDouble(weight -> 1.0 / weight)
                .toArray();
        this.scaledOfWeight = IntStream.of(members.weights)
                .mapToLong(weight -> ONE * least / weight)
                .toArray();
        this.scale = ONE * least;
        this.positionBits = Integer.highestOneBit(members.size()) * 2 - 1;
    }

    @Override
    public int pick(Candidates candidates, long key) {
        bound.refresh();
        int best = bestAtOnce(key);
        while (best < 0 || !candidates.tryTake(members.indexes[best])) {
            best = best(candidates, key);
            if (best < 0) {
                return -1;
            }
        }
        bound.took(best);
        return members.indexes[best];
    }

    /*
     * The position of the best lot of those with room, eligible or not; -1 where estimates do not tell, or nobody has room.
     *
     * Without a branch: a processor that guesses wrong, as it must with lots, throws away what it has worked out meanwhile.
     */
    private int bestAtOnce(long key) {
        int first = NO_LOT;
        int second = NO_LOT;
        for (int position = 0; position < scaledOfWeight.length; position++) {
            int estimate = estimate(position, key) & ~positionBits | position | bound.crowded(position) & NO_LOT;
            second = Math.min(second, Math.max(first, estimate));
            first = Math.min(first, estimate);
        }
        if (first == NO_LOT) {
            return -1;
        }
        int best = first & positionBits;
        return lot(best, key) * scale <= (second & ~positionBits) ? best : -1;
    }

    /* Rounded down at each step, so that it stays below the lot. */
    private int estimate(int position, long key) {
        long v = ~HashKey.mixUpper(key ^ members.identities[position]) >>> 33;
        return (int) ((v + (v * v >>> 32)) * scaledOfWeight[position] >>> 31);
    }

    /* The position of the best lot of those that are eligible, with room if there is one, -1 for none. */
    private int best(Candidates candidates, long key) {
        int best = best(candidates, key, true);
        return best >= 0 ? best : best(candidates, key, false);
    }

    private int best(Candidates candidates, long key, boolean withRoom) {
        int best = -1;
        double least = 0;
        for (int position = 0; position < ofWeight.length; position++) {
            if ((!withRoom || bound.room(position)) && candidates.eligible(members.indexes[position])) {
                double lot = lot(position, key);
                if (best < 0 || lot < least) {
                    best = position;
                    least = lot;
                }
            }
        }
        return best;
    }

    private double lot(int position, long key) {
        long hash = HashKey.mix(key ^ members.identities[position]);
        double u = Double.longBitsToDouble(ONE_BITS | hash >>> 12) - 1;
        return -Math.log(u) * ofWeight[position];
    }

    @Override
    public int draw(Candidates candidates, long key) {
        return pick(candidates, key);
    }
}

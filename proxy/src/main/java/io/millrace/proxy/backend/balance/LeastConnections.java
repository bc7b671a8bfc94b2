package io.millrace.proxy.backend.balance;

import java.util.SplittableRandom;

/**
 * The one that has the least to do for its weight; among equals, the one whose turn it is by weight.
 *
 * <p>For connections that last, where every one counts for long: looking at all of them makes them even to within one.
 *
 * <p>Threading: one event loop. Time: O(log n); O(n) for the first pick after each look at what other loops have picked, which
 * {@link Loads} bounds, and for each index before the best one that is not eligible.
 * <br>Why in turn among equals: a quiet pool, where all are equal at every pick, goes round robin by weight.
 */
public final class LeastConnections implements Balancer {

    /*
     * A tournament: a tree in which each node names the better one of the two below it, so that the best of all stands at the top. What is
     * picked plays its way up anew, one match for each level; what ends is seen with the next look, after which all play.
     *
     * Turns as in a round robin by stride: each pick moves the turn of an index on by 1 / weight. One that was not picked for
     * long, since it was busy, goes on from the present turn: turns tell equals apart, and nobody saves them up.
     *
     * A load is active / weight, rounded: two that are equal are rounded alike, and two that differ do so in their first 47 bits.
     */
    private static final long STRIDE = 1L << 32;

    private final WeightGroups groups;
    private final Loads loads;
    private final SplittableRandom random;
    private final int[] active;
    private final double[] load;
    private final long[] turns;

    /** Places, by node: the top is 1, those below a node are twice its number and one more. Behind the places stands nobody. */
    private final int[] winners;

    private final int nobody;
    private final int leaves;
    private long turn;
    private int lookSeen;

    /** @param earlier over other weights, whose turns go on; null to begin anywhere */
    public LeastConnections(WeightGroups groups, Loads loads, SplittableRandom random, LeastConnections earlier) {
        this.groups = groups;
        this.loads = loads;
        this.random = random;
        this.nobody = groups.size();
        this.leaves = nobody <= 1 ? 1 : Integer.highestOneBit(nobody - 1) << 1;
        this.active = new int[nobody];
        this.load = new double[nobody + 1];
        this.turns = new long[nobody + 1];
        this.winners = new int[2 * leaves];
        load[nobody] = Double.POSITIVE_INFINITY;
        for (int leaf = 0; leaf < leaves; leaf++) {
            winners[leaves + leaf] = Math.min(leaf, nobody);
        }
        for (int place = 0; place < nobody; place++) {
            turns[place] = firstTurn(place, earlier);
        }
        takeOver();
    }

    private long firstTurn(int place, LeastConnections earlier) {
        int before = earlier == null ? -1 : earlier.groups.positionOf(groups.indexes[place]);
        if (before < 0) {
            return random.nextLong(STRIDE / weight(place));
        }
        long ahead = Math.max(0, earlier.turns[before] - earlier.turn);
        return (long) ((double) ahead * earlier.weight(before) / weight(place));
    }

    private int weight(int place) {
        return groups.weightOf(groups.indexes[place]);
    }

    @Override
    public int pick(Candidates candidates, long key) {
        if (loads.look() != lookSeen) {
            takeOver();
        }
        while (true) {
            int place = best(1, nobody, candidates);
            if (place == nobody) {
                return -1;
            }
            int index = groups.indexes[place];
            if (candidates.tryTake(index)) {
                took(place);
                return index;
            }
        }
    }

    /** What all loops have under way, as of the last look. */
    private void takeOver() {
        lookSeen = loads.look();
        for (int place = 0; place < nobody; place++) {
            active[place] = loads.active(groups.indexes[place]);
            load[place] = (double) active[place] / weight(place);
        }
        for (int node = leaves - 1; node > 0; node--) {
            winners[node] = better(winners[2 * node], winners[2 * node + 1]);
        }
    }

    private void took(int place) {
        int weight = weight(place);
        active[place]++;
        load[place] = (double) active[place] / weight;
        turn = turns[place] - turn > 0 ? turns[place] : turn;
        turns[place] = turn + STRIDE / weight;
        int winner = place;
        for (int node = leaves + place; node > 1; node /= 2) {
            winner = better(winner, winners[node ^ 1]);
            winners[node / 2] = winner;
        }
    }

    /* Nobody below a node is better than who has won it: the search ends at those who are eligible, and at those who are no better. */
    private int best(int node, int bestSoFar, Candidates candidates) {
        int winner = winners[node];
        if (better(bestSoFar, winner) == bestSoFar) {
            return bestSoFar;
        }
        if (candidates.eligible(groups.indexes[winner])) {
            return winner;
        }
        if (node >= leaves) {
            return bestSoFar;
        }
        int left = best(2 * node, bestSoFar, candidates);
        return best(2 * node + 1, left, candidates);
    }

    /* The first one where they are equal. */
    private int better(int one, int other) {
        return load[other] < load[one] || load[other] == load[one] && turns[other] - turns[one] < 0 ? other : one;
    }

    @Override
    public int draw(Candidates candidates, long key) {
        return groups.draw(candidates, random);
    }
}

package io.millrace.proxy.backend.balance;

import java.util.SplittableRandom;

/**
 * The better of two: one whose turn it is in a smooth weighted round robin, and another one drawn by weight and by chance.
 *
 * <p>Everyday picture: of two queues one joins the shorter one. That is nearly as good as looking at all of them, and, unlike that,
 * many who look at the same moment do not all run to the same queue.
 *
 * <p>Threading: one event loop. Time: as a pick of the round robin, and one draw in O(log g) for g different weights.
 * <br>Why not two by chance: as long as both are equally good, which is most of the time, weights then hold exactly and
 * evenly, and not only on average.
 */
public final class RandomOfTwo implements Balancer {

    /** Draws of a second one when those drawn are not eligible, 3: with half of all left out, seven picks of eight still choose. */
    private static final int MAX_DRAWS = 3;

    private final WeightGroups groups;
    private final Preference preference;
    private final SplittableRandom random;
    private final SmoothWeightedRoundRobin turns;

    private RandomOfTwo(
            WeightGroups groups, Preference preference, SmoothWeightedRoundRobin turns, SplittableRandom random) {
        this.groups = groups;
        this.preference = preference;
        this.random = random;
        this.turns = turns;
    }

    /**
     * The better one by what is under way.
     *
     * @param earlier over other weights, where it goes on; null to begin anywhere
     */
    public static RandomOfTwo leastRequest(
            WeightGroups groups, Loads loads, SplittableRandom random, RandomOfTwo earlier) {
        return new RandomOfTwo(groups, new LeastRequest(groups, loads), turns(groups, random, earlier), random);
    }

    /** The better one by latency, too. */
    public static RandomOfTwo peakEwma(
            WeightGroups groups, Loads loads, Latencies latencies, SplittableRandom random, RandomOfTwo earlier) {
        return new RandomOfTwo(groups, new PeakEwma(groups, loads, latencies), turns(groups, random, earlier), random);
    }

    private static SmoothWeightedRoundRobin turns(WeightGroups groups, SplittableRandom random, RandomOfTwo earlier) {
        return earlier == null
                ? new SmoothWeightedRoundRobin(groups, random)
                : new SmoothWeightedRoundRobin(groups, earlier.turns);
    }

    @Override
    public int pick(Candidates candidates, long key) {
        int first = turns.nextEligible(candidates);
        if (first < 0) {
            return groups.draw(candidates, random);
        }
        int second = secondOrNone(first, candidates);
        boolean swapped = second >= 0 && preference.prefersSecond(first, second);
        int preferred = swapped ? second : first;
        if (candidates.tryTake(preferred)) {
            return preferred;
        }
        int other = swapped ? first : second;
        return other >= 0 && candidates.tryTake(other) ? other : groups.draw(candidates, random);
    }

    /* Never the first one itself: the range of its weight is cut out of the one that is drawn from. */
    private int secondOrNone(int first, Candidates candidates) {
        long others = groups.total() - groups.weightOf(first);
        if (others == 0) {
            return -1;
        }
        for (int draws = 0; draws < MAX_DRAWS; draws++) {
            int second = groups.atWithout(first, random.nextLong(others));
            if (candidates.eligible(second)) {
                return second;
            }
        }
        return -1;
    }

    @Override
    public int draw(Candidates candidates, long key) {
        return groups.draw(candidates, random);
    }
}

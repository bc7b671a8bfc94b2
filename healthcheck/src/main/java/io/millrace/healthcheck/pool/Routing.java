package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.tier.Mode;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Where a pool's new traffic goes until the next decision.
 *
 * <p>Lanes with a share come first. Behind them stand the spare ones, whose share is 0: tiers with members that could serve
 * and that get no traffic now. A pick whose lane has nobody left (all refused it, or are passed over this instant) goes on with
 * the other lanes in their order, so that the first requests to a zone that dies find the next one without waiting for a decision.
 *
 * @param lanes in falling preference; their shares sum to 1, or there is no lane and nothing can be served
 * @param keepers the members that clients who are bound to them may go on using, as indexes into the plan's members: those that are
 *     not known to be bad, whether or not they get new traffic. Not to be changed
 * @param pending the members whose first check result is awaited, see {@link FirstCheck#AWAIT}. A client that is bound to
 *     one of them, or that finds no member in the lanes, should wait for the next routing. Not to be changed
 * @param down the members that their health check has marked DOWN. Not to be changed
 * @param fallback the members to try when all in the lanes have failed: they are in connect backoff or ejected, but not DOWN. Not
 *     to be changed
 * @param held the members that get no client until a manual failback. Not to be changed
 * @param maintenance the members in maintenance. Not to be changed
 */
public record Routing(
        Mode mode,
        List<Lane> lanes,
        BitSet keepers,
        BitSet pending,
        BitSet down,
        BitSet fallback,
        BitSet held,
        BitSet maintenance) {

    public Routing {
        lanes = List.copyOf(lanes);
    }

    /** A routing without members in maintenance. */
    public Routing(
            Mode mode, List<Lane> lanes, BitSet keepers, BitSet pending, BitSet down, BitSet fallback, BitSet held) {
        this(mode, lanes, keepers, pending, down, fallback, held, new BitSet(0));
    }

    /** A routing without pending, DOWN, fallback or held members. */
    public Routing(Mode mode, List<Lane> lanes, BitSet keepers) {
        this(mode, lanes, keepers, new BitSet(), new BitSet(), new BitSet(), new BitSet());
    }

    /** A routing in which whoever may get traffic may keep it, and nobody else. */
    public Routing(Mode mode, List<Lane> lanes) {
        this(mode, lanes, new BitSet());
        lanes.forEach(lane -> IntStream.of(lane.members()).forEach(keepers::set));
    }

    /** The part of the new traffic that each of {@code count} members gets, 0 to 1, by index. */
    double[] shares(int count) {
        double[] shares = new double[count];
        for (Lane lane : lanes) {
            double perWeight = lane.share() / IntStream.of(lane.weights()).sum();
            for (int i = 0; i < lane.members().length; i++) {
                shares[lane.members()[i]] += perWeight * lane.weights()[i];
            }
        }
        return shares;
    }

    /**
     * Members that share one part of the traffic by weight.
     *
     * @param tier of its members; -1 when all tiers serve together
     * @param share of the pool's new traffic, 0 to 1; 0 for a spare lane
     * @param members indexes into the plan's members, at least one, ascending
     * @param weights by position in {@code members}, above 0; only their ratio counts
     */
    public record Lane(int tier, double share, int[] members, int[] weights) {

        @Override
        public boolean equals(Object other) {
            return other instanceof Lane that
                    && tier == that.tier
                    && Double.compare(share, that.share) == 0
                    && Arrays.equals(members, that.members)
                    && Arrays.equals(weights, that.weights);
        }

        @Override
        public int hashCode() {
            return 31 * Arrays.hashCode(members) + Arrays.hashCode(weights) + tier + Double.hashCode(share);
        }

        @Override
        public String toString() {
            return "Lane[tier " + tier + ", share " + share + ", members " + Arrays.toString(members) + ", weights "
                    + Arrays.toString(weights) + "]";
        }
    }
}

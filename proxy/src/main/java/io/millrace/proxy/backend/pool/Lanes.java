package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.Mode;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * A {@link Routing} in the form in which picks use it.
 *
 * <p>Threading: immutable. Who brings the routing makes it, so that workers only have to lay out their turns; what earlier lanes with
 * the same members and weights have is used again.
 */
final class Lanes {

    /** Those of a pool that has yet to get a routing. */
    static final Lanes NONE = new Lanes(new Routing(Mode.NONE, List.of()), null, null);

    private final List<Lane> lanes;
    private final double[] ends;
    private final BitSet keepers;
    private final BitSet down;
    private final int[] fallback;
    private final BitSet pending;
    private final boolean awaitsChecks;
    private final boolean canServe;
    private final boolean panic;
    private final Algorithm.Plan[] plans;

    private Lanes(Routing routing, Algorithm algorithm, Lanes earlier) {
        this.lanes = routing.lanes();
        this.keepers = routing.keepers();
        this.down = routing.down();
        this.panic = routing.mode() == Mode.PANIC;
        this.fallback = routing.fallback().stream().toArray();
        this.pending = routing.pending();
        this.awaitsChecks = !pending.isEmpty();
        this.canServe = lanes.stream()
                .flatMapToInt(lane -> Arrays.stream(lane.members()))
                .anyMatch(member -> routing.mode() != Mode.PANIC
                        || !(down.get(member)
                                || pending.get(member)
                                || routing.fallback().get(member)));
        this.plans =
                lanes.stream().map(lane -> planOf(lane, algorithm, earlier)).toArray(Algorithm.Plan[]::new);
        this.ends = new double[plans.length];
        double end = 0;
        for (int lane = 0; lane < ends.length; lane++) {
            end += lanes.get(lane).share();
            ends[lane] = end;
        }
    }

    /** @param earlier of the same pool; null for none */
    static Lanes of(Routing routing, Algorithm algorithm, Lanes earlier) {
        return new Lanes(routing, algorithm, earlier);
    }

    private static Algorithm.Plan planOf(Lane lane, Algorithm algorithm, Lanes earlier) {
        for (int each = 0; earlier != null && each < earlier.count(); each++) {
            if (sameMembers(earlier.lanes.get(each), lane)) {
                return earlier.plans[each];
            }
        }
        return algorithm.plan(lane);
    }

    private static boolean sameMembers(Lane one, Lane other) {
        return Arrays.equals(one.members(), other.members()) && Arrays.equals(one.weights(), other.weights());
    }

    /** Whether a member may be picked at all. */
    boolean contain(int member) {
        return lanes.stream().anyMatch(lane -> Arrays.binarySearch(lane.members(), member) >= 0);
    }

    /** Whether a member is in a lane or among the {@link #fallback}. */
    boolean offers(int member) {
        return contain(member) || Arrays.binarySearch(fallback, member) >= 0;
    }

    /** Whether a {@code wanted} member is in a lane or among the {@link #fallback}. */
    boolean offer(IntPredicate wanted) {
        return lanes.stream().anyMatch(lane -> Arrays.stream(lane.members()).anyMatch(wanted))
                || Arrays.stream(fallback).anyMatch(wanted);
    }

    /** Whether clients that are bound to a member may go on using it. */
    boolean keeps(int member) {
        return keepers.get(member);
    }

    /** Whether a member's first health check is under way. */
    boolean pending(int member) {
        return awaitsChecks && pending.get(member);
    }

    boolean panic() {
        return panic;
    }

    boolean awaitsChecks() {
        return awaitsChecks;
    }

    /** Whether a member that is not known to fail takes new traffic. */
    boolean canServe() {
        return canServe;
    }

    /** Whether a member is used although it is DOWN, because the pool fails open or is in panic. */
    boolean usesDown(int member) {
        return down.get(member) && keepers.get(member);
    }

    /** The members to try when all in the lanes have failed. Not to be changed. */
    int[] fallback() {
        return fallback;
    }

    int count() {
        return plans.length;
    }

    Lane lane(int lane) {
        return lanes.get(lane);
    }

    /** The same object as that of an earlier lane with the same members and weights. */
    Algorithm.Plan plan(int lane) {
        return plans[lane];
    }

    /** The lane that has {@code place}, 0 to below 1, when all are laid out by their shares; there has to be one. */
    int at(double place) {
        double scaled = place * ends[ends.length - 1];
        int lane = 0;
        while (lane < ends.length - 1 && scaled >= ends[lane]) {
            lane++;
        }
        return lane;
    }

    /** The lane of these that takes the place of a lane of {@code later}: as many of its tier stand before it; -1 for none. */
    int earlierOf(Lanes later, int lane) {
        int tier = later.tier(lane);
        int before = 0;
        for (int other = 0; other < lane; other++) {
            before += later.tier(other) == tier ? 1 : 0;
        }
        for (int mine = 0; mine < count(); mine++) {
            if (tier(mine) == tier && before-- == 0) {
                return mine;
            }
        }
        return -1;
    }

    private int tier(int lane) {
        return lanes.get(lane).tier();
    }
}

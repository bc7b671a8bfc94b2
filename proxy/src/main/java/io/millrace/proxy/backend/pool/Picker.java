package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.PassOver;
import io.millrace.proxy.backend.balance.Balancer;
import io.millrace.proxy.backend.balance.Candidates;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.balance.SmoothShares;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.List;
import java.util.SplittableRandom;

/** The picks of one worker: its place between the lanes, and its turn in each of them. Threading: that worker. */
final class Picker implements Candidates {

    /**
     * How many endpoints may have failed one connection or exchange before those that are passed over are no longer a chance
     * for it, 8: more than go down together by accident, few enough that a pool of thousands that is dead costs a request about a
     * millisecond and not a connect to each of them.
     */
    private static final int MAX_TRIED_FOR_CHANCE = 8;

    private final Endpoint[] endpoints;

    /** By index, so that a pick need not fetch the endpoints that it only considers. */
    private final PassOver[] passOvers;

    private final boolean hashes;

    /** Null for an algorithm that does not look at it. */
    private final Activity activity;

    private final SplittableRandom random;
    private final SmoothShares shares;

    private Lanes lanes;
    private Balancer[] balancers = {};

    private List<Endpoint> tried;
    private boolean passOverCounts;
    private long nowNanos;
    private long trialNanos;

    /** @param table the endpoints that the lanes refer to by index */
    Picker(EndpointTable table, Algorithm algorithm, Activity activity, SplittableRandom random) {
        this.endpoints = table.endpoints;
        this.passOvers = table.passOvers;
        this.hashes = algorithm.hashes();
        this.activity = activity;
        this.random = random;
        this.shares = new SmoothShares(random.nextLong());
    }

    /**
     * The index of the endpoint to use next, or -1 when there is none.
     *
     * @param current the lanes in force
     * @param triedBefore endpoints to leave out; null for none
     * @param key of the client or of what it asks for, where that decides
     * @param trial how long the trial of an endpoint whose moment is over may take
     */
    int pick(Lanes current, List<Endpoint> triedBefore, long key, long now, long trial) {
        if (activity != null) {
            activity.begin(current, now);
        }
        if (current != lanes) {
            follow(current);
        }
        if (balancers.length == 0) {
            return -1;
        }
        tried = triedBefore;
        nowNanos = now;
        trialNanos = trial;
        int picked = pick(key);
        tried = null;
        if (picked >= 0 && activity != null) {
            activity.picked(picked);
        }
        return picked;
    }

    /**
     * The index of an endpoint that is in connect backoff or ejected, for a caller whose {@link #pick} found none; -1 when there is
     * none. It is a random one of the best tier.
     *
     * @param tiers of all endpoints, by index
     */
    int pickFallback(Lanes current, List<Endpoint> triedBefore, int[] tiers) {
        int[] members = current.fallback();
        if (members.length == 0 || triedBefore != null && triedBefore.size() >= MAX_TRIED_FOR_CHANCE) {
            return -1;
        }
        int best = -1;
        int start = random.nextInt(members.length);
        for (int i = 0; i < members.length; i++) {
            int member = members[(start + i) % members.length];
            boolean better = best < 0 || tiers[member] < tiers[best];
            if (better && (triedBefore == null || !triedBefore.contains(endpoints[member]))) {
                best = member;
            }
        }
        return best;
    }

    /** Takes the endpoint at {@code index} for a client that is bound to it; whether that may go on. */
    boolean keep(Lanes current, int index, long now, long trial) {
        if (activity != null) {
            activity.begin(current, now);
        }
        if (!current.keeps(index) || !passOvers[index].tryPass(now, trial)) {
            return false;
        }
        if (activity != null) {
            activity.picked(index);
        }
        return true;
    }

    private int pick(long key) {
        passOverCounts = true;
        int first = firstLane(key);
        int picked = pickIn(balancers[first], key);
        if (picked < 0) {
            picked = pickElsewhere(first, key);
        }
        if (picked < 0 && (tried == null || tried.size() < MAX_TRIED_FOR_CHANCE)) {
            picked = drawPassedOver(first, key);
        }
        return picked;
    }

    private int pickIn(Balancer lane, long key) {
        ErrorThrottle throttle = activity == null ? null : activity.throttleOrNull();
        return throttle == null ? lane.pick(this, key) : throttle.pick(lane, this, key);
    }

    /* By the key where that decides, so that a client stays in its lane, and moves with as few others as shares demand. */
    private int firstLane(long key) {
        if (balancers.length == 1) {
            return 0;
        }
        return lanes.at(hashes ? HashKey.place(key) : shares.next());
    }

    private int pickElsewhere(int first, long key) {
        for (int lane = 0; lane < balancers.length; lane++) {
            int picked = lane == first ? -1 : balancers[lane].pick(this, key);
            if (picked >= 0) {
                return picked;
            }
        }
        return -1;
    }

    /* By chance: the turns were used up to see that nobody is left, so what they would say next is always the same. */
    private int drawPassedOver(int first, long key) {
        passOverCounts = false;
        int drawn = balancers[first].draw(this, key);
        for (int lane = 0; drawn < 0 && lane < balancers.length; lane++) {
            drawn = balancers[lane].draw(this, key);
        }
        return drawn;
    }

    /* A lane goes on where the lane of the same tier was, so that a change of shares or weights is no reason to begin anew. */
    private void follow(Lanes next) {
        Balancer[] following = new Balancer[next.count()];
        for (int lane = 0; lane < following.length; lane++) {
            int earlier = lanes == null ? -1 : lanes.earlierOf(next, lane);
            boolean same = earlier >= 0 && lanes.plan(earlier) == next.plan(lane);
            following[lane] = same
                    ? balancers[earlier]
                    : next.plan(lane).newBalancer(activity, random, earlier < 0 ? null : balancers[earlier]);
        }
        lanes = next;
        balancers = following;
    }

    @Override
    public boolean tryTake(int index) {
        return !alreadyTried(index) && (!passOverCounts || passOvers[index].tryPass(nowNanos, trialNanos));
    }

    @Override
    public boolean eligible(int index) {
        return !alreadyTried(index) && !(passOverCounts && passOvers[index].passedOver(nowNanos));
    }

    private boolean alreadyTried(int index) {
        return tried != null && tried.contains(endpoints[index]);
    }
}

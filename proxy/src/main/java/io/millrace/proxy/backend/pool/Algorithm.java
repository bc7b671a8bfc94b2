package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.balance.Balancer;
import io.millrace.proxy.backend.balance.FirstAvailable;
import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.backend.balance.HashMembers;
import io.millrace.proxy.backend.balance.LeastConnections;
import io.millrace.proxy.backend.balance.Loads;
import io.millrace.proxy.backend.balance.Maglev;
import io.millrace.proxy.backend.balance.MaglevTable;
import io.millrace.proxy.backend.balance.RandomOfTwo;
import io.millrace.proxy.backend.balance.Rendezvous;
import io.millrace.proxy.backend.balance.SmoothWeightedRoundRobin;
import io.millrace.proxy.backend.balance.WeightGroups;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.HashConfig;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * How a pool chooses among the members of a lane.
 *
 * <p>Threading: immutable. What a lane needs that all workers share, such as a table, is made by who brings the routing.
 */
final class Algorithm {

    /** A lane made ready: what gives each worker its own balancer over it. Threading: immutable. */
    interface Plan {
        /** @param earlier of the lane in whose place this one comes, by the same algorithm; null for none */
        Balancer newBalancer(Activity activity, SplittableRandom random, Balancer earlier);
    }

    private static final long[] NONE = {};

    private final Balance balance;
    private final HashConfig hash;
    private final List<MemberPlan> plans;

    /** Empty unless it hashes. */
    private final long[] identities;

    /**
     * @param hash of those that hash, null for the others
     * @param members those that lanes refer to by index
     * @param before that of the version that they follow; null for none
     */
    Algorithm(Balance balance, HashConfig hash, PoolMembers members, Algorithm before) {
        List<Endpoint> endpoints = members.table().inOrder;
        this.balance = balance;
        this.hash = hash;
        this.plans = members.plan().members();
        this.identities = hashes()
                ? members.diff()
                        .carryLongs(before == null ? NONE : before.identities, place -> identity(endpoints.get(place)))
                : NONE;
        if (estimatesLatency()) {
            members.diff().added(endpoints).forEach(each -> each.traffic().estimateLatency());
        }
    }

    /* By the address alone, so that a zone may get another name. */
    private static long identity(Endpoint endpoint) {
        byte[] text = endpoint.addressText();
        return HashKey.of(text, 0, text.length);
    }

    /** Whether picks need to know what is under way. */
    boolean looksAtActivity() {
        return switch (balance) {
            case LEAST_REQUEST, LEAST_CONNECTIONS, PEAK_EWMA -> true;
            case MAGLEV, RENDEZVOUS -> hash.boundedLoad() > 0;
            case ROUND_ROBIN, FIRST_AVAILABLE -> false;
        };
    }

    /** Whether picks need to know how long answers take. */
    boolean estimatesLatency() {
        return balance == Balance.PEAK_EWMA;
    }

    /** Whether a pick depends on its key. */
    boolean hashes() {
        return balance.hashes();
    }

    Plan plan(Lane lane) {
        WeightGroups groups = WeightGroups.of(lane.members(), lane.weights());
        return switch (balance) {
            case ROUND_ROBIN -> (activity, random, earlier) -> roundRobin(groups, random, earlier);
            case LEAST_REQUEST ->
                (activity, random, earlier) ->
                        RandomOfTwo.leastRequest(groups, activity, random, (RandomOfTwo) earlier);
            case LEAST_CONNECTIONS ->
                (activity, random, earlier) ->
                        new LeastConnections(groups, activity, random, (LeastConnections) earlier);
            case PEAK_EWMA ->
                (activity, random, earlier) ->
                        RandomOfTwo.peakEwma(groups, activity, activity, random, (RandomOfTwo) earlier);
            case MAGLEV -> maglev(lane);
            case RENDEZVOUS -> rendezvous(lane);
            case FIRST_AVAILABLE -> firstAvailable(lane);
        };
    }

    private static Balancer roundRobin(WeightGroups groups, SplittableRandom random, Balancer earlier) {
        return earlier == null
                ? new SmoothWeightedRoundRobin(groups, random)
                : new SmoothWeightedRoundRobin(groups, (SmoothWeightedRoundRobin) earlier);
    }

    private Plan maglev(Lane lane) {
        HashMembers members = HashMembers.of(lane.members(), lane.weights(), identities);
        MaglevTable table = new MaglevTable(members);
        return (activity, random, earlier) -> new Maglev(members, table, bounded(activity), hash.boundedLoad());
    }

    private Plan rendezvous(Lane lane) {
        HashMembers members = HashMembers.of(lane.members(), lane.weights(), identities);
        return (activity, random, earlier) -> new Rendezvous(members, bounded(activity), hash.boundedLoad());
    }

    private Loads bounded(Activity activity) {
        return hash.boundedLoad() > 0 ? activity : null;
    }

    private Plan firstAvailable(Lane lane) {
        double[] parts = parts(lane);
        int[] indexes = lane.members();
        return (activity, random, earlier) -> new FirstAvailable(indexes, parts, random.nextLong());
    }

    /* As against the one that is nearest to its full weight: a lane has weights in whole or in hundredths, all in the same. */
    private double[] parts(Lane lane) {
        double[] parts = new double[lane.members().length];
        for (int at = 0; at < parts.length; at++) {
            int fullWeight = plans.get(lane.members()[at]).weight();
            parts[at] = fullWeight == 0 ? 0 : (double) lane.weights()[at] / fullWeight;
        }
        double most = Arrays.stream(parts).max().orElse(1);
        return Arrays.stream(parts).map(part -> part / most).toArray();
    }
}

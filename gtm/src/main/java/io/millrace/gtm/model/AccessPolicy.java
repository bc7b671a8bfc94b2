package io.millrace.gtm.model;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Where a service sends the queries of some sources.
 *
 * @param name unique in the service; it identifies the policy's pin and hold across reloads
 * @param sources empty for anyone
 * @param defaultPools names of address pools, at least one
 * @param holdDown how long the default pools must stay available before an automatic failback
 * @param manualFailback whether only an operator ends a failover
 * @param defaultWeights one for each default pool, to draw one pool for each answer; empty to answer with them together.
 *     A pool of weight 0 counts as not listed
 * @param backupWeights the same for the backup pools
 */
@NullMarked
public record AccessPolicy(
        String name,
        List<QuerySource> sources,
        List<String> defaultPools,
        List<String> backupPools,
        Duration holdDown,
        boolean manualFailback,
        List<Integer> defaultWeights,
        List<Integer> backupWeights) {

    /** The name of an unnamed policy without sources. */
    public static final String ANYONE = "anyone";

    public static final int MAX_WEIGHT = 1000;

    public AccessPolicy {
        sources = List.copyOf(sources);
        defaultPools = List.copyOf(defaultPools);
        backupPools = List.copyOf(backupPools);
        if (defaultPools.isEmpty()) {
            throw new IllegalArgumentException("policy " + name + " has no default pool");
        }
        defaultWeights = checked(defaultWeights, defaultPools);
        backupWeights = checked(backupWeights, backupPools);
    }

    /** A policy without weights. */
    public AccessPolicy(
            String name,
            List<QuerySource> sources,
            List<String> defaultPools,
            List<String> backupPools,
            Duration holdDown,
            boolean manualFailback) {
        this(name, sources, defaultPools, backupPools, holdDown, manualFailback, List.of(), List.of());
    }

    private static List<Integer> checked(List<Integer> weights, List<String> pools) {
        if (!weights.isEmpty()
                && (weights.size() != pools.size()
                        || Collections.min(weights) < 0
                        || Collections.max(weights) > MAX_WEIGHT
                        || Collections.max(weights) == 0)) {
            throw new IllegalArgumentException("weights " + weights + " of pools " + pools + " (expected: one of 0.."
                    + MAX_WEIGHT + " for each pool, not all 0)");
        }
        return List.copyOf(weights);
    }

    /** The name of a policy that was given none: its first source, which stays the same when policies are reordered. */
    public static String defaultName(List<QuerySource> sources) {
        return sources.isEmpty() ? ANYONE : sources.get(0).toString();
    }

    public List<String> pools(PoolRole role) {
        return role == PoolRole.DEFAULT ? defaultPools : backupPools;
    }

    public List<Integer> weights(PoolRole role) {
        return role == PoolRole.DEFAULT ? defaultWeights : backupWeights;
    }
}

package io.millrace.proxy.config;

import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.healthcheck.tier.TierPolicy;
import java.time.Duration;
import java.util.List;

/**
 * Named endpoints in zones with one policy.
 *
 * @param hash of a balance that hashes; null for the others
 * @param affinity null where clients are not bound
 * @param upstream how connections to the endpoints are made
 * @param healthCheck null when nobody probes the endpoints, which then count as UP
 * @param ejection null for off
 * @param tiers how traffic is shared between the tiers of zones
 * @param slowStart how long a returning endpoint takes to its full weight; zero for at once
 * @param zones in the order of the file, at least one; endpoints are unique over all of them
 * @param discovered whether a feature adds endpoints at run time
 */
public record PoolConfig(
        String name,
        Balance balance,
        HashConfig hash,
        AffinityConfig affinity,
        PoolTimeouts timeouts,
        IdleConnections idleConnections,
        RetryBudget retryBudget,
        ConnectionPolicy connections,
        UpstreamConfig upstream,
        HealthCheckConfig healthCheck,
        OutlierPolicy ejection,
        TierPolicy tiers,
        Duration slowStart,
        List<ZoneConfig> zones,
        boolean discovered) {
    public PoolConfig {
        zones = List.copyOf(zones);
    }

    /** This pool with other zones. */
    public PoolConfig with(List<ZoneConfig> others) {
        return copy(name, affinity, tiers, others);
    }

    public PoolConfig named(String otherName) {
        return copy(otherName, affinity, tiers, zones);
    }

    /** For a pool with a cookie: see {@link AffinityConfig#signedAs}. */
    public PoolConfig signedAs(List<String> names, String cookieOwner) {
        return copy(
                name, new AffinityConfig(affinity.cookie(), null, affinity.onDown(), names, cookieOwner), tiers, zones);
    }

    /** For a pool with a cookie: its name, unless it has an {@link AffinityConfig#cookieOwner}. */
    public String cookieOwner() {
        return affinity.cookieOwner() == null ? name : affinity.cookieOwner();
    }

    public PoolConfig withTiers(TierPolicy policy) {
        return copy(name, affinity, policy, zones);
    }

    private PoolConfig copy(String otherName, AffinityConfig affinity, TierPolicy tiers, List<ZoneConfig> others) {
        return new PoolConfig(
                otherName,
                balance,
                hash,
                affinity,
                timeouts,
                idleConnections,
                retryBudget,
                connections,
                upstream,
                healthCheck,
                ejection,
                tiers,
                slowStart,
                others,
                discovered);
    }
}

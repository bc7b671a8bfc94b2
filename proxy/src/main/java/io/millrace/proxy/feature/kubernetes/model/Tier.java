package io.millrace.proxy.feature.kubernetes.model;

import org.jspecify.annotations.NullMarked;

/**
 * One tier of a host, as {@link HostOwners} gives it to an Ingress or a Gateway route.
 *
 * @param host empty for any
 * @param number 0 for the first
 */
@NullMarked
public record Tier(String host, int number, Holder holder) {
    public enum Holder {
        INGRESS,
        ROUTE,
        /** A route whose tier ends with the Ingresses of a later namespace. */
        SENIOR_ROUTE
    }

    public static final int LAST = (1 << 20) - 1;

    /** Added to a tenant's number for its backend for unknown hosts, which goes after the paths of all tenants. */
    public static final int DEFAULT_BACKENDS = LAST / 2;

    private static final int EXACT_HOST = 255;
    private static final int MATCH_BITS = 34;

    public static final long BEST_MATCH = (1L << MATCH_BITS) - 1;

    public static Tier ofIngress(String host, int number) {
        return new Tier(host, number, Holder.INGRESS);
    }

    /**
     * Ranks a route: by its host, then by its tier, then Gateways before Ingresses, then by its match.
     *
     * @param ofMatch from 0 to 2^34 - 1
     */
    public long rank(long ofMatch) {
        return base() | ((holder == Holder.INGRESS ? 0L : 1L) << MATCH_BITS) | ofMatch;
    }

    /** The rank below which the routes belong to later namespaces or wider hosts. */
    public long floor() {
        return holder == Holder.SENIOR_ROUTE ? rank(0) : base();
    }

    private long base() {
        long ofHost = HostClaim.isWide(host) ? host.length() : EXACT_HOST;
        return (ofHost * (LAST + 1) + LAST - Math.min(number, LAST)) << (MATCH_BITS + 1);
    }
}

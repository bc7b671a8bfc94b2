package io.millrace.gtm.source;

import io.millrace.gtm.model.GeoField;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Block;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.zone.ServiceQuery;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the policy of one service for a source address. The longest prefix wins, then the AS number, the country,
 * the continent, and last the service's fallback policy.
 */
@NullMarked
public final class SourceMap {
    private static final int NO_POLICY = -1;

    // A match holds the scope in its lowest 8 bits, then a flag for a source that no policy names, then the policy.
    private static final int SCOPE_MASK = 0xff;
    private static final int UNNAMED = 0x100;
    private static final int POLICY_SHIFT = 9;

    private record Claim(Block block, int policy) {}

    /** The values of one field that policies name, sorted, and the policy of each. */
    private static final class GeoRule {
        final GeoField field;
        final int[] values;
        final int[] policies;

        GeoRule(GeoField field, Map<Integer, Integer> policyByValue) {
            this.field = field;
            values = policyByValue.keySet().stream().mapToInt(i -> i).sorted().toArray();
            policies = Arrays.stream(values)
                    .map(v -> policyByValue.getOrDefault(v, 0))
                    .toArray();
        }
    }

    private final RangeTable ipv4;
    private final RangeTable ipv6;
    private final GeoRule[] geoRules;
    private final int fallback;

    public SourceMap(GtmService service) {
        fallback = service.fallbackIndex();
        List<Claim> claims = new ArrayList<>();
        Map<GeoField, Map<Integer, Integer>> geo = new EnumMap<>(GeoField.class);
        // With one policy the source does not matter, so the scope is 0.
        int policies = service.policies().size() == 1 ? 0 : service.policies().size();
        for (int policy = 0; policy < policies; policy++) {
            for (QuerySource source : service.policies().get(policy).sources()) {
                if (source instanceof Block block) {
                    claims.add(new Claim(block, policy));
                } else if (source instanceof Geo fact) {
                    geo.computeIfAbsent(fact.field(), field -> new HashMap<>()).put(fact.value(), policy);
                }
            }
        }
        claims.sort((a, b) -> compare(a.block(), b.block()));
        int background = policies == 0 ? fallback : NO_POLICY;
        ipv4 = flatten(claims, false, background);
        ipv6 = flatten(claims, true, background);
        geoRules = geo.entrySet().stream()
                .map(entry -> new GeoRule(entry.getKey(), entry.getValue()))
                .toArray(GeoRule[]::new);
    }

    private static int compare(Block a, Block b) {
        int order = RangeTable.compare(a.high(), a.low(), b.high(), b.low());
        return order != 0 ? order : Integer.compare(a.prefixBits(), b.prefixBits());
    }

    private static RangeTable flatten(List<Claim> claims, boolean ipv6, int background) {
        RangeTable.Builder table = new RangeTable.Builder(background);
        for (Claim claim : claims) {
            if (claim.block().ipv6() == ipv6) {
                table.add(claim.block(), claim.policy());
            }
        }
        return table.build();
    }

    /**
     * Returns the match of a query. A private client subnet that no policy names gets the policy of the resolver (RFC
     * 7871, section 11.3), so the scope of an unnamed subnet never covers both private and public addresses.
     */
    public int match(GeoData geo, ServiceQuery query) {
        int match = match(geo, query.ipv6(), query.high(), query.low());
        ServiceQuery resolver = query.resolver();
        if (resolver == null || (match & UNNAMED) == 0) {
            return match;
        }
        RangeTable ranges = PrivateRanges.table(query.ipv6());
        int range = ranges.find(query.high(), query.low());
        int scope = Math.max(scopeBits(match), ranges.scopeBits(range, query.high(), query.low()));
        int policy = policy(ranges.value(range) == 0 ? match : match(geo, resolver));
        return (policy << POLICY_SHIFT) | scope;
    }

    /**
     * Returns a match for {@link #policy} and {@link #scopeBits}. The scope lies within one range of each table that
     * was consulted, so every address in it takes the same path to the same policy.
     */
    public int match(GeoData geo, boolean isIpv6, long high, long low) {
        RangeTable blocks = isIpv6 ? ipv6 : ipv4;
        int range = blocks.find(high, low);
        int policy = blocks.value(range);
        int scope = blocks.scopeBits(range, high, low);
        for (int i = 0; policy == NO_POLICY && i < geoRules.length; i++) {
            GeoRule rule = geoRules[i];
            RangeTable facts = geo.table(rule.field, isIpv6);
            range = facts.find(high, low);
            scope = Math.max(scope, facts.scopeBits(range, high, low));
            int named = Arrays.binarySearch(rule.values, facts.value(range));
            policy = named < 0 ? NO_POLICY : rule.policies[named];
        }
        return policy == NO_POLICY ? (fallback << POLICY_SHIFT) | UNNAMED | scope : (policy << POLICY_SHIFT) | scope;
    }

    /** The index of the matched policy in its service. */
    public static int policy(int match) {
        return match >>> POLICY_SHIFT;
    }

    public static int scopeBits(int match) {
        return match & SCOPE_MASK;
    }
}

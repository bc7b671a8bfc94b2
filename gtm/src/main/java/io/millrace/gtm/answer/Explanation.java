package io.millrace.gtm.answer;

import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.model.QuerySource;
import io.millrace.gtm.model.QuerySource.Block;
import io.millrace.gtm.model.QuerySource.Geo;
import io.millrace.gtm.source.PrivateRanges;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.healthcheck.Health;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An answer and the reasons for it.
 *
 * @param location what the GeoIP data knows about the source, the most specific fact first
 * @param scopeBits the ECS scope
 * @param answers one answer, drawn from {@link #candidates}; empty for NODATA and SERVFAIL
 */
@NullMarked
public record Explanation(
        GtmService service,
        ServiceQuery.Type type,
        InetAddress source,
        List<Geo> location,
        PolicyStatus policy,
        int scopeBits,
        List<String> answers) {

    /** All addresses or host names that this query may be answered with. */
    public AnswerSet candidates() {
        return policy.answers(type);
    }

    /** The most specific source of the policy that matches; null if the policy was chosen as the fallback. */
    public @Nullable QuerySource matchedSource() {
        List<QuerySource> sources = policy.policy().sources();
        Block longest = null;
        for (QuerySource candidate : sources) {
            if (candidate instanceof Block block
                    && block.contains(source)
                    && (longest == null || block.prefixBits() > longest.prefixBits())) {
                longest = block;
            }
        }
        return longest != null
                ? longest
                : location.stream().filter(sources::contains).findFirst().orElse(null);
    }

    /** The steps from the source to the answer, one sentence each. */
    public List<String> reasons() {
        List<String> steps = new ArrayList<>();
        String from = NetUtil.toAddressString(source);
        if (!location.isEmpty()) {
            steps.add(from + " is in " + location.stream().map(Geo::toString).collect(Collectors.joining(", ")));
        }
        QuerySource matched = matchedSource();
        String name = policy.policy().name();
        steps.add(
                matched != null
                        ? from + " matches " + matched + " of policy " + name
                        : from + " matches no listed source, so policy " + name + " applies");
        if (matched == null && service.policies().size() > 1 && PrivateRanges.contains(source)) {
            steps.add(from + " is private: if it is an EDNS Client Subnet, the resolver's address decides instead");
        }
        for (PoolRole role : PoolRole.values()) {
            for (AddressPoolStatus pool : policy.pools(role)) {
                steps.add(role + " " + pool.describe());
                pool.addresses().stream()
                        .filter(address -> address.state() != AddressStatus.State.AVAILABLE
                                || address.override() != null
                                || address.verdict().health() == Health.UNKNOWN)
                        .forEach(address -> steps.add(address.describe()));
            }
            List<Integer> weights = policy.policy().weights(role);
            for (int i = 0; i < weights.size(); i++) {
                if (weights.get(i) == 0) {
                    steps.add(role + " pool " + policy.policy().pools(role).get(i) + " is not used: weight 0");
                }
            }
        }
        steps.add("the " + policy.role() + " pools are active: " + policy.describe());
        steps.add(selection());
        return steps;
    }

    private String selection() {
        if (policy.awaitsChecks()) {
            return "until the first checks have a verdict, the answer is that of the previous configuration, or SERVFAIL";
        }
        if (policy.fails(type)) {
            return "other services have all addresses of the active pools, so the answer is SERVFAIL";
        }
        AnswerSet candidates = candidates();
        String family = type == ServiceQuery.Type.AAAA ? "IPv6 address" : "IPv4 address";
        if (candidates.isEmpty()) {
            return type == ServiceQuery.Type.OTHER
                    ? "the active pools have only A and AAAA records, so the answer is NODATA"
                    : "the active pools have no " + family + ", so the answer is NODATA";
        }
        PoolGroup.Family active = policy.group(policy.role()).family(type == ServiceQuery.Type.AAAA);
        String prefix = "";
        if (!active.available()) {
            prefix = active.best().equals(candidates)
                    ? "as a last resort, "
                    : "the active pools have no available " + family + ", so the other pools are used: ";
        }
        if (candidates.drawsPool()) {
            return prefix + "each answer comes from one pool, chosen by weight: "
                    + candidates.poolShares().entrySet().stream()
                            .map(share -> share.getKey() + " " + percent(share.getValue()))
                            .collect(Collectors.joining(", "));
        }
        int count = candidates.members().size();
        if (count == 1) {
            return prefix + "the answer is " + (candidates.isCname() ? "a CNAME to " : "") + answers.get(0);
        }
        if (candidates.isCname()) {
            return prefix + "the answer is a CNAME to one of " + count + " host names";
        }
        long weighted = candidates.members().stream()
                .filter(member -> member.pool().weighted())
                .count();
        String how = weighted == 0 ? "rotated" : weighted == count ? "chosen by weight" : "the first chosen by weight";
        return prefix + "the answer holds " + answers.size() + " of " + count + " addresses, " + how;
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share).replace(".0%", "%");
    }
}

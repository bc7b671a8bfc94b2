package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.Health;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the nodes of the cluster see of one address. */
@NullMarked
public record VoteReport(
        String pool,
        String address,

        @JsonPropertyDescription("The result of the vote, before any override")
        Health verdict,

        @JsonPropertyDescription("Silent nodes and those without a result are left out")
        List<NodeVote> nodes) {

    private static final int MAX_ADDRESSES = 256;

    /** One node's own check result. */
    public record NodeVote(String node, Health health) {}

    /** For the addresses of a policy's pools, those with a vote other than up first. Empty without a cluster. */
    static List<VoteReport> of(PolicyStatus policy, AddressVotes votes) {
        List<VoteReport> reports = new ArrayList<>();
        for (PoolRole role : PoolRole.values()) {
            for (AddressPoolStatus pool : policy.pools(role)) {
                pool.addresses().forEach(address -> reports.add(of(pool.pool().name(), address, votes)));
            }
        }
        return reports.stream()
                .filter(report -> !report.nodes().isEmpty())
                .distinct()
                .sorted(Comparator.comparing(VoteReport::allUp))
                .limit(MAX_ADDRESSES)
                .toList();
    }

    private static VoteReport of(String pool, AddressStatus status, AddressVotes votes) {
        String address = status.address().text();
        List<NodeVote> nodes = new ArrayList<>();
        votes.votes(new AddressId(pool, address)).forEach((node, health) -> nodes.add(new NodeVote(node, health)));
        return new VoteReport(pool, address, status.verdict().health(), nodes);
    }

    private boolean allUp() {
        return nodes.stream().allMatch(vote -> vote.health() == Health.UP);
    }
}

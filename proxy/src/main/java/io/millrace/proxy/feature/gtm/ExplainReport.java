package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.Explanation;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.proxy.config.value.ClientAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The answer to one DNS query, and the reasons for it. */
@NullMarked
public record ExplainReport(
        String name,
        String from,

        @JsonPropertyDescription("Differs from the name after a wildcard or a static CNAME record")
        String service,

        String policy,
        PoolRole active,

        @JsonPropertyDescription("The names of the active pools")
        List<String> pools,

        PolicyStatus.Reason state,

        @JsonPropertyDescription("Record type of the answers: A, AAAA or CNAME")
        String type,

        @JsonPropertyDescription("One possible answer; empty for NODATA")
        List<String> answers,

        @JsonPropertyDescription("Everything that this query may be answered with")
        List<String> candidates,

        int ttlSeconds,

        @JsonPropertyDescription("Prefix length of the EDNS Client Subnet scope")
        int scopeBits,

        List<String> reasons,

        @JsonPropertyDescription("Each node's check results for the policy's addresses; empty without a cluster")
        List<VoteReport> votes) {

    public static ExplainReport of(String name, Explanation explanation, AddressVotes votes) {
        PolicyStatus policy = explanation.policy();
        String service = explanation.service().name();
        List<String> reasons = new ArrayList<>(explanation.reasons());
        if (!name.equals(service)) {
            reasons.add(0, name + " is answered by service " + service);
        }
        boolean cname = explanation.candidates().isCname() || explanation.type() == ServiceQuery.Type.OTHER;
        return new ExplainReport(
                name,
                ClientAddress.text(explanation.source()),
                service,
                policy.id().policy(),
                policy.role(),
                policy.policy().pools(policy.role()),
                policy.reason(),
                cname ? "CNAME" : explanation.type().name(),
                explanation.answers(),
                explanation.candidates().texts(),
                explanation.service().ttlSeconds(),
                explanation.scopeBits(),
                reasons,
                VoteReport.of(policy, votes));
    }
}

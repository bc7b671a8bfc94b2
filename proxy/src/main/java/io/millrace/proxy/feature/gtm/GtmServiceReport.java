package io.millrace.proxy.feature.gtm;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PoolRole;
import io.millrace.gtm.zone.ServiceQuery;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A service of the traffic manager, and where each of its sources is sent now. */
@NullMarked
public record GtmServiceReport(
        String name,
        int ttlSeconds,
        int policyCount,

        @JsonPropertyDescription("In a list of services: at most 20, those with a problem first")
        List<PolicyReport> policies) {

    /** An access policy. */
    public record PolicyReport(
            String name,

            @JsonPropertyDescription("Its sources; empty for anyone. In a list of services: at most 20")
            List<String> from,

            int sourceCount,
            List<String> defaultPools,
            List<String> backupPools,

            @JsonPropertyDescription("One for each default pool; empty without weights")
            List<Integer> defaultWeights,

            @JsonPropertyDescription("One for each backup pool; empty without weights")
            List<Integer> backupWeights,

            @JsonPropertyDescription("Which pools are answered")
            PoolRole active,

            @JsonPropertyDescription("Whether one of the active pools is available")
            boolean available,

            PolicyStatus.Reason state,

            @JsonPropertyDescription("The state in words") String cause,

            @JsonPropertyDescription("The addresses or host names that answers are drawn from. In a list: at most 20")
            List<String> answers,

            int answerCount,

            @JsonPropertyDescription("Rest of the hold-down; missing if none is running") @Nullable
            Long failbackInMillis,

            @JsonPropertyDescription("Missing unless it is pinned") @Nullable
            GtmOverrideReport override) {

        static PolicyReport of(PolicyStatus policy, TrafficStatus status, int maxNested) {
            AccessPolicy config = policy.policy();
            Duration failbackIn = status.failbackIn(policy.id());
            List<String> answers = Stream.of(ServiceQuery.Type.A, ServiceQuery.Type.AAAA)
                    .flatMap(type -> policy.answers(type).texts().stream())
                    .distinct()
                    .toList();
            return new PolicyReport(
                    config.name(),
                    config.sources().stream()
                            .limit(maxNested)
                            .map(Object::toString)
                            .toList(),
                    config.sources().size(),
                    config.defaultPools(),
                    config.backupPools(),
                    config.defaultWeights(),
                    config.backupWeights(),
                    policy.role(),
                    policy.available(policy.role()),
                    policy.reason(),
                    policy.describe(),
                    answers.subList(0, Math.min(maxNested, answers.size())),
                    answers.size(),
                    failbackIn == null ? null : failbackIn.toMillis(),
                    GtmOverrideReport.ofNullable(policy.pin()));
        }
    }

    /** @param maxNested the most policies, and the most sources and answers of each */
    static GtmServiceReport of(GtmService service, TrafficStatus status, int maxNested) {
        Stream<PolicyStatus> policies = status.table().policies(service.name()).stream();
        if (service.policies().size() > maxNested) {
            policies = policies.sorted(Comparator.comparing(GtmServiceReport::isNormal));
        }
        return new GtmServiceReport(
                service.name(),
                service.ttlSeconds(),
                service.policies().size(),
                policies.limit(maxNested)
                        .map(policy -> PolicyReport.of(policy, status, maxNested))
                        .toList());
    }

    static boolean isNormal(PolicyStatus policy) {
        return policy.reason() == PolicyStatus.Reason.NORMAL;
    }
}

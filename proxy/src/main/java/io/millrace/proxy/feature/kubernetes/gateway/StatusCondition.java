package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** One condition in the status of an object. */
@NullMarked
record StatusCondition(String type, boolean holds, String reason, String message) {

    static final String ACCEPTED = "Accepted";
    static final String PROGRAMMED = "Programmed";
    static final String RESOLVED_REFS = "ResolvedRefs";
    static final String CONFLICTED = "Conflicted";
    static final String PARTIALLY_INVALID = "PartiallyInvalid";

    private static final String PENDING = "Pending";
    private static final Set<String> OWN_TYPES =
            Set.of(ACCEPTED, PROGRAMMED, RESOLVED_REFS, CONFLICTED, PARTIALLY_INVALID);

    static StatusCondition met(String type) {
        return new StatusCondition(type, true, type, "");
    }

    static StatusCondition failed(String type, String reason, String message) {
        return new StatusCondition(type, false, reason, message);
    }

    /** Not programmed yet, which is normal for a while and so gives no warning. */
    static StatusCondition waitingFor(String what) {
        return failed(PROGRAMMED, PENDING, "waiting for " + what);
    }

    /** ResolvedRefs, which names the first failure. */
    static StatusCondition ofReferences(List<UnresolvedException> failures) {
        return failures.isEmpty()
                ? met(RESOLVED_REFS)
                : failed(
                        RESOLVED_REFS, failures.get(0).reason(), failures.get(0).getMessage());
    }

    /** Apart from a pending one, only a condition that reports something wrong has a message. */
    static Stream<String> warnings(List<StatusCondition> conditions) {
        return conditions.stream()
                .filter(each -> !each.reason.equals(PENDING))
                .map(StatusCondition::message)
                .filter(message -> !message.isEmpty());
    }

    /** Keeps the conditions of other controllers, and the time of each condition whose status stays. */
    static List<Object> merge(List<StatusCondition> wanted, JsonNode current, long generation, String now) {
        List<Object> merged = new ArrayList<>();
        for (StatusCondition condition : wanted) {
            String status = condition.holds ? "True" : "False";
            String since = current.valueStream()
                    .filter(each -> each.path("type").asString("").equals(condition.type)
                            && each.path("status").asString("").equals(status))
                    .map(each -> each.path("lastTransitionTime").asString(now))
                    .findFirst()
                    .orElse(now);
            merged.add(Map.of(
                    "type",
                    condition.type,
                    "status",
                    status,
                    "reason",
                    condition.reason,
                    "message",
                    condition.message,
                    "observedGeneration",
                    generation,
                    "lastTransitionTime",
                    since));
        }
        current.valueStream()
                .filter(each -> !OWN_TYPES.contains(each.path("type").asString("")))
                .forEach(merged::add);
        return merged;
    }
}

package io.millrace.proxy.cli;

import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.StatusReport;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Status reports from JSON with single quotes. */
final class StatusJson {
    private StatusJson() {}

    static StatusReport status(String members) throws CommandFailure {
        String json = "{'node': {'readiness': {'ready': true}}, " + members + "}";
        AdminClient.Answer answer = new AdminClient.Answer(200, json.replace('\'', '"'));
        StatusReport core = NodeStatus.of(answer).core();
        if (core.summary() != null) {
            return core;
        }
        // As the node completes it.
        List<ProblemReport> ofFeatures = new ArrayList<>();
        for (StatusMember<?> member : StatusMember.all()) {
            ofFeatures.addAll(problems(member, answer));
        }
        return core.withProblems(
                ofFeatures,
                core.problems() == null ? List.of() : core.problems().items());
    }

    private static <T> List<ProblemReport> problems(StatusMember<T> member, AdminClient.Answer answer)
            throws CommandFailure {
        T report = member.in(StatusMember.reports(answer));
        return report == null ? List.of() : member.problems(report);
    }

    static String endpoint(String name, String zone, String health, int share) {
        return ("{'name': '%s', 'zone': '%s', 'state': 'ready', 'weight': 1, 'ejection': 'none', 'health': '%s',"
                        + " 'healthForMillis': 3000, 'share': %d}")
                .formatted(name, zone, health, share);
    }

    /** A pool that has moved from zone a, which has one endpoint, to zone b. */
    static String onBackup(String name, String healthInA, String members) {
        return """
                {'name': '%s', 'mode': 'normal', 'tiers': [{'tier': 0, 'share': 0}, {'tier': 1, 'share': 100}], %s
                 'zones': [{'name': 'a', 'tier': 0, 'available': %d, 'endpoints': [%s]},
                           {'name': 'b', 'tier': 1, 'available': 1, 'endpoints': [%s]}]}
                """.formatted(
                        name,
                        members,
                        healthInA.equals("up") ? 1 : 0,
                        endpoint("one", "a", healthInA, 0),
                        endpoint("two", "b", "up", 100));
    }

    static String repeated(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(", ", "[", "]"));
    }
}

package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.StatusJson.endpoint;
import static io.millrace.proxy.cli.StatusJson.onBackup;
import static io.millrace.proxy.cli.StatusJson.repeated;
import static io.millrace.proxy.cli.StatusJson.status;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.ProblemAction;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.StatusReport;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The list of problems, derived from status reports. */
class ProblemsTest {

    private static List<String> lines(StatusReport status) {
        return status.problems().items().stream().map(ProblemReport::text).toList();
    }

    @Test
    void aLostZoneComesBeforeItsPoolsAndEndpoints() throws CommandFailure {
        StatusReport status = status("'pools': " + repeated(2, i -> onBackup("p" + i, "down", "")));
        assertThat(lines(status))
                .containsExactly(
                        "zone a: no available endpoint in 2 of 2 pools",
                        "pool p0: 100 % on backups; served by b",
                        "pool p1: 100 % on backups; served by b",
                        "p0/one: down for 3 s",
                        "p1/one: down for 3 s");
        assertThat(status.problems().items())
                .map(ProblemReport::action)
                .startsWith(new ProblemAction("drain", null, "a", null), new ProblemAction("drain", "p0", "a", null))
                .endsWith(new ProblemAction("drain", "p1", "a", "one"));
    }

    @Test
    void aRecoveredPoolOffersItsFailback() throws CommandFailure {
        String pool = onBackup("p", "up", "'heldBack': true, 'mayFailBack': true,");
        List<ProblemReport> problems =
                status("'pools': [" + pool + "]").problems().items();
        assertThat(problems).map(ProblemReport::severity).containsExactly(Severity.RECOVERING);
        assertThat(problems.getFirst().action()).isEqualTo(new ProblemAction("failback", "p", null, null));
    }

    @Test
    void aPoolWithUnservedClientsIsNotFine() throws CommandFailure {
        StatusReport status = status("""
                'pools': [{'name': 'old', 'unavailable': 3}, {'name': 'new', 'unserved': 7, 'recent':
                    {'served': 5, 'abandoned': 1, 'shed': 4, 'problem': 'overloaded', 'severity': 'critical'}}]
                """);
        List<Line> table = Tables.pools(status.pools(), Set.of("new"));
        assertThat(table.get(1).text()).matches("new .* 7 +overloaded: 10 % abandoned, 40 % shed");
        assertThat(table.get(2).text()).matches("old .* 3 +fine");
    }

    @Test
    void aPausedListenerKeepsItsReleasedProblemId() throws CommandFailure {
        assertThat(status("'listeners': [{'name': 'web', 'paused': true}]")
                        .problems()
                        .items())
                .extracting(ProblemReport::id)
                .containsExactly("listener web: new clients wait at the connection limit");
    }

    @Test
    void aDeadPoolAndItsUnservedClientsKeepTheirReleasedIds() throws CommandFailure {
        StatusReport status = status("'pools': [{'name': 'p', 'mode': 'none', 'failedPercent': 100, 'recent': {}}]");
        ProblemReport unserved = new ProblemReport("failures p", Severity.CRITICAL, "pool p: why; key", "p", null);
        assertThat(lines(status.withProblems(List.of(), List.of(unserved))))
                .containsExactly("pool p: why; key", "pool p: no endpoint can serve; 0 of 0 endpoints are available");
    }

    @Test
    void manyEndpointsOfOnePoolAreSummedUp() throws CommandFailure {
        String endpoints = repeated(9, i -> endpoint("e" + i, "a", i < 2 ? "degraded" : i < 6 ? "down" : "up", 0));
        assertThat(lines(status("'pools': [{'name': 'p', 'zones': [{'name': 'a', 'endpoints': " + endpoints + "}]}]")))
                .containsExactly("pool p: 6 of 9 endpoints are not up; for example, p/e2: down for 3 s");
    }

    @Test
    void theListIsBoundedAndKeepsTheWorst() throws CommandFailure {
        StatusReport status = status("'cluster': {'unreachable': " + repeated(150, i -> "'lb-" + i + "'")
                + "}, 'links': [{'name': 'line', 'state': 'down', 'cause': 'no carrier'}]");
        assertThat(status.problems().items()).hasSize(100);
        assertThat(status.problems().omitted()).isEqualTo(51);
        assertThat(lines(status)).startsWith("link line: DOWN (no carrier)");
        assertThat(SummaryLines.of(status.summary(), 20, true))
                .map(Line::text)
                .contains("link line: DOWN (no carrier)")
                .endsWith("... and 132 more");
        assertThat(SummaryLines.of(status.summary(), 1000, true))
                .map(Line::text)
                .endsWith("... and 51 more");
    }

    @Test
    void aNewerNodeHasItsOwnListAndUnknownWords() throws CommandFailure {
        String pool = onBackup("p", "dazed", "'novelty': {'a': [1]},").replace("normal", "novel");
        StatusReport status = status("'pools': [" + pool + "], 'listeners': [{'name': 'web', 'protocol': 'quic'}],"
                + " 'problems': {'items': [{'severity': 'dire', 'text': 'something new'}]},"
                + " 'summary': {'clients': {'severity': 'dire', 'text': 'odd', 'detail': ''},"
                + " 'causes': [{'cause': {'severity': 'dire', 'text': 'something new'}}]}");
        assertThat(SummaryLines.of(status.summary(), 20, true)).map(Line::text).containsExactly("odd", "something new");
        assertThat(lines(status)).containsExactly("something new");
        assertThat(new TopPicture(status, status).lines(100))
                .map(Line::text)
                .anyMatch(line -> line.matches("p/one .* unknown for 3 s"));
        assertThat(Tables.listeners(status.listeners()).get(1).text()).matches("web +unknown .*");
    }

    @Test
    void anotherServersResponseIsRefusedWithAHint() {
        for (String body : List.of("<html>", "", "null", "[]", "{}", "{\"at\": \"noon\"}")) {
            assertThatThrownBy(() -> NodeStatus.of(new AdminClient.Answer(200, body)))
                    .as(body)
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("--address names an admin listener");
        }
    }
}

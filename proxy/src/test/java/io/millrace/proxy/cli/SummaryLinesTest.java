package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.StatusJson.endpoint;
import static io.millrace.proxy.cli.StatusJson.onBackup;
import static io.millrace.proxy.cli.StatusJson.repeated;
import static io.millrace.proxy.cli.StatusJson.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.control.report.Summary;
import io.millrace.proxy.control.report.Topic;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The summary of status reports that, like those of 0.4.0, have none of their own. */
class SummaryLinesTest {

    private static final String SERVED = "'recent': {'served': 9},";
    private static final String WEB = "'listeners': [{" + SERVED + " 'routes': [{'pools': ['p0', 'p1']}]}], ";
    private static final String WELL = "PLAIN clients are served: 9 served in the last 10 s";

    private static List<String> lines(String members) throws CommandFailure {
        return SummaryLines.of(status(members).summary(), 20, true).stream()
                .map(line -> line.tone() + " " + line.text())
                .toList();
    }

    private static List<String> causes(String members) throws CommandFailure {
        return lines(members).stream()
                .skip(1)
                .filter(line -> !line.contains("   "))
                .toList();
    }

    private static String failedOver(int pools) {
        return WEB + "'pools': " + repeated(pools, i -> onBackup("p" + i, "down", SERVED));
    }

    private static String pool(String name, String mode, String recent) {
        boolean up = mode.equals("normal");
        return "{'name': '%s', 'mode': '%s', 'recent': {%s}, 'zones': [{'name': 'a', 'available': %d, 'endpoints': [%s]}]}"
                .formatted(
                        name,
                        mode,
                        recent,
                        up ? 1 : 0,
                        endpoint("e", "a", up ? "up" : "down", 100).replace("}", ", 'recent': {" + recent + "}}"));
    }

    @Test
    void aFailoverWithoutLossIsOneCauseAndNotRed() throws CommandFailure {
        assertThat(lines(failedOver(2)
                        + ", 'capacity': {'findings': ['without zone b, pool p0 would be left with nothing']}"))
                .containsExactly(
                        WELL,
                        "WARN zone a of 2 pools: down for 3 s",
                        "PLAIN   clients are served by b",
                        "WARN   pool p0: 100 % on backups; served by b",
                        "WARN   pool p1: 100 % on backups; served by b",
                        "WARN   p0/one: down for 3 s",
                        "WARN   p1/one: down for 3 s",
                        "WARN   without zone b, pool p0 would be left with nothing");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            'recent': {}                                | PLAIN no traffic
            'recent': {}, 'open': 2                     | PLAIN 2 clients are connected
            'open': 2                                   | PLAIN no known fault affects clients
            'recent': {'served': 999, 'failed': 1}      | PLAIN nearly all clients are served
            'recent': {'served': 3, 'failed': 1}        | BAD 25 % of clients go unserved
            'recent': {'shed': 1, 'abandoned': 1}       | BAD 100 % of clients go unserved
            'recent': {'served': 9}, 'paused': true     | BAD some clients cannot be served
            'recent': {'served': 1, 'covered': 1}       | WARN 50 % of clients get stale responses
            'recent': {'served': 3, 'refused': 2}       | PLAIN 60 % of clients are served
            'recent': {'served': 9}, 'protocol': 'udp'  | PLAIN no known fault affects clients
            'recent': {'refused': 1}}, {'recent': {'served': 999}  | PLAIN nearly all clients are served
            'recent': {'refused': 10}}, {'recent': {'served': 999} | WARN most clients of dns are refused
            'recent': {'refused': 4}                    | WARN 100 % of clients are refused
            'recent': {'failed': 1}}, {'recent': {'served': 999} | BAD some clients of dns go unserved
            """)
    void theHeadlineClaimsOnlyWhatWasSeen(String listener, String headline) throws CommandFailure {
        assertThat(lines("'listeners': [{'name': 'dns', " + listener + "}]").get(0))
                .startsWith(headline);
    }

    @ParameterizedTest
    @CsvSource({
        "p0, none, 0, BAD some clients cannot",
        "p0, none, 5, BAD some clients cannot",
        "p0, panic, 0, BAD some clients cannot",
        "p0, panic, 5, WARN some clients are sent to failing",
        "mirror, none, 0, PLAIN clients are served"
    })
    void aPoolWithoutEndpointsIsRedBeforeAnyClientFails(String name, String mode, int served, String headline)
            throws CommandFailure {
        String members = WEB + "'pools': [" + pool(name, mode, "'served': " + served) + "]";
        assertThat(lines(members).get(0)).startsWith(headline);
        assertThat(causes(members))
                .containsExactly((headline.startsWith("BAD") ? "BAD" : "WARN") + " pool " + name + ": down for 3 s");
    }

    @ParameterizedTest
    @CsvSource({"none", "panic"})
    void aDeadPoolThatTheCacheCoversIsNotRed(String mode) throws CommandFailure {
        assertThat(lines(WEB.replace("served", "covered") + "'pools': [" + pool("p0", mode, "'covered': 9") + "]"))
                .contains("PLAIN   clients get stale responses")
                .noneMatch(line -> line.startsWith("BAD"));
    }

    @Test
    void aDrainIsNoRemedyForTheOnlyZoneOfAPool() throws CommandFailure {
        Summary summary = status("'pools': [" + pool("p0", "panic", "") + "]").summary();
        assertThat(summary.causes().get(0).cause().action()).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "tcp, served, WARNING, clients are served",
        "udp, served, WARNING, clients of db may go unserved",
        "tcp, failed, CRITICAL, 100 % of clients go unserved"
    })
    void aSuspectedCauseIsJudgedByTheOutcomes(String protocol, String outcome, Severity severity, String headline)
            throws CommandFailure {
        String recent = "'" + outcome + "': 9";
        ProblemReport firewall =
                ProblemReport.of(Severity.WARNING, "firewall").explaining(List.of(Topic.Kind.CLIENTS_LOST.of("p0")));
        Summary summary = status("""
                'listeners': [{'name': 'db', 'protocol': '%s', 'recent': {%s}, 'routes': [{'pools': ['p0']}]}],
                'pools': [%s]
                """.formatted(protocol, recent, pool("p0", "normal", recent)))
                .withProblems(List.of(firewall), List.of())
                .summary();
        assertThat(summary.clients().text()).isEqualTo(headline);
        assertThat(summary.causes()).map(row -> row.cause().severity()).containsExactly(severity);
    }

    @Test
    void aDeadEndpointIsRedOnlyIfItsPoolLosesClients() throws CommandFailure {
        assertThat(Tables.endpoints(Tables.Member.of(status(failedOver(2)).pools()), Set.of("p1")))
                .map(line -> line.tone() + " " + line.text().substring(0, 2))
                .endsWith("BAD p1", "WARN p0", "PLAIN p0", "PLAIN p1");
    }

    @Test
    void aDeadPeerIsNotRed() throws CommandFailure {
        assertThat(Tables.cluster(status("'cluster': {'unreachable': ['lb-2']}").cluster()))
                .map(Line::tone)
                .contains(Tone.WARN)
                .doesNotContain(Tone.BAD);
    }

    @Test
    void unrelatedPoolsOfOneZoneAreSeparateCauses() throws CommandFailure {
        assertThat(causes(WEB + "'pools': " + repeated(3, i -> pool("p" + i, i < 2 ? "none" : "normal", ""))))
                .containsExactly("BAD pool p0: down for 3 s", "BAD pool p1: down for 3 s");
    }

    @Test
    void aFailingBackupIsNotHiddenUnderTheFailover() throws CommandFailure {
        assertThat(
                        lines(
                                failedOver(1)
                                        + ", 'problems': {'items': [{'id': 'failures p0', 'severity': 'critical', 'pool': 'p0', 'text': '5xx'}]}"))
                .containsSequence("BAD 5xx", "WARN zone a of p0: down for 3 s", "PLAIN   traffic goes to b")
                .noneMatch(line -> line.contains("clients are served"));
    }

    @Test
    void aZoneThatLosesClientsIsOneRedCause() throws CommandFailure {
        String members = failedOver(1)
                .replace("'served': 9", "'served': 9, 'abandoned': 3")
                .replace("'down'", "'down', 'recent': {'abandoned': 3}");
        assertThat(
                        lines(
                                members
                                        + ", 'problems': {'items': [{'id': 'failures p0', 'severity': 'critical', 'pool': 'p0', 'text': 'slow'}]}"))
                .containsSequence(
                        "BAD zone a of p0: down for 3 s", "PLAIN   some clients of p0 go unserved", "BAD   slow");
    }

    @Test
    void aNarrowScreenCutsNoNumber() {
        assertThat(Line.plain("web: down for 117 s").shown(16, false)).isEqualTo("web: down for...");
    }

    @Test
    void aDrainADrillAndALinkAreTheCausesOfTheirFailovers() throws CommandFailure {
        assertThat(causes(failedOver(2).replace("'a', 'state': 'ready'", "'a', 'state': 'draining'")
                        + ", 'overrides': [{'zone': 'a', 'state': 'draining', 'by': 'ann', 'reason': ''}]"))
                .containsExactly("HAND zone a of all pools: draining, by ann");
        assertThat(causes(failedOver(2).replace("'down'", "'down', 'drilled': true")
                        + ", 'drill': {'name': 'd', 'reason': ''}"))
                .singleElement()
                .asString()
                .startsWith("HAND drill d");
        assertThat(
                        causes(
                                failedOver(1)
                                        + ", 'links': [{'name': 'l', 'state': 'down', 'zones': [{'pool': 'p0', 'zone': 'a', 'state': 'down'}]}]"))
                .containsExactly("WARN link l: DOWN");
    }

    @Test
    void thousandsOfPoolsGiveOneBoundedRow() throws CommandFailure {
        assertThat(status(failedOver(3000)).summary().causes()).singleElement().satisfies(row -> {
            assertThat(row.consequences()).hasSize(20);
            assertThat(row.omitted()).isEqualTo(5980);
        });
    }

    @Test
    void topShowsTroubleFirstAndThenTheBusiest() throws CommandFailure {
        StatusReport status = status(WEB + "'pools': "
                + repeated(15, i -> pool("p" + i, i == 9 ? "none" : "normal", i > 11 ? "'served': " + i : "")));
        assertThat(new TopPicture(status, status).lines(24))
                .hasSizeLessThanOrEqualTo(24)
                .map(line -> line.text().replaceFirst(" .*", ""))
                .containsSequence("POOL", "p9", "p14", "p13", "p12")
                .containsSequence("ENDPOINT", "p9/e", "p14/e", "p13/e", "p12/e");
    }

    @Test
    void topClaimsNothingForANodeThatDoesNotRespond() throws CommandFailure {
        StatusReport status = status(failedOver(1));
        assertThat(new TopPicture(status, status).outdated(24, "refused"))
                .map(Line::text)
                .contains("refused")
                .noneMatch(line -> line.contains("are served"));
    }
}

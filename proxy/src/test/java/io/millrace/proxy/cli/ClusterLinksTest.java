package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.report.StatusReport;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterLinksTest {

    private static StatusReport status() throws CommandFailure {
        return NodeStatus.of(new AdminClient.Answer(200, """
                {"node": {"readiness": {"ready": true}},
                 "cluster": {"ready": true, "unreachable": ["lb-5"], "peers": [
                   {"name": "lb-2", "link": "direct", "via": [], "ready": true, "clockAhead": true},
                   {"name": "lb-4", "link": "relayed", "via": ["lb-2", "lb-3"], "ready": true}]}}
                """)).core().withProblems(List.of(), List.of());
    }

    @Test
    void theTableShowsTheLinkToEachPeer() throws CommandFailure {
        assertThat(Tables.cluster(status().cluster()))
                .map(Line::text)
                .anyMatch(line -> line.matches("lb-2 .* direct"))
                .anyMatch(line -> line.matches("lb-4 .* relayed through lb-2, lb-3"))
                .anyMatch(line -> line.matches("lb-5 .* unreachable"));
    }

    @Test
    void linksThatAreDownAndWrongClocksAreProblems() throws CommandFailure {
        assertThat(SummaryLines.of(status().summary(), 20, true))
                .map(Line::text)
                .containsExactly(
                        "no known fault affects clients",
                        "cluster node lb-5 is unreachable",
                        "the clock of cluster node lb-2 is more than an hour ahead of this node's,"
                                + " so its sessions are refused; correct the wrong clock",
                        "cluster node lb-4 is relayed through lb-2, lb-3");
    }
}

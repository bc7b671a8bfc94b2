package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForwardingStatusTest {
    private final ForwardingStatusMember member = new ForwardingStatusMember();

    private static ForwardingReport report(boolean troubled) {
        return new ForwardingReport(
                List.of(new ForwardingReport.ForwardedAddress(
                        "db",
                        "db",
                        "192.0.2.1:5432",
                        "tcp",
                        "nat",
                        "t",
                        !troubled,
                        false,
                        3,
                        4,
                        5,
                        List.of("lb-2"),
                        1,
                        troubled,
                        1,
                        troubled,
                        List.of(),
                        troubled ? "cannot read the flows" : null)),
                troubled ? List.of(ProblemReport.of(ProblemReport.Severity.CRITICAL, "host")) : List.of());
    }

    @Test
    void onlyCurrentTroubleIsAProblem() {
        assertThat(member.problems(report(false))).isEmpty();
        assertThat(member.problems(report(true)))
                .extracting(ProblemReport::id)
                .containsExactly(
                        "host",
                        "forwarding/t/failure",
                        "forwarding/t/rules",
                        "forwarding/t/omitted",
                        "forwarding/t/restored");
    }

    @Test
    void aFailedStepDoesNotMeanThatClientsGoUnserved() {
        assertThat(member.problems(report(true)))
                .filteredOn(problem -> problem.relations().impact() == ProblemReport.Severity.CRITICAL)
                .extracting(ProblemReport::id)
                .containsExactly("host");
    }

    @Test
    void eachServiceHasALine() {
        assertThat(member.table(report(false)).get(1).text())
                .isEqualToNormalizingWhitespace("db nat tcp 192.0.2.1:5432 active 3 4 5 1");
        assertThat(member.table(report(true)).get(1).text()).contains("no rules");
    }

    @Test
    void aRiseIsRecentForAMinute() {
        LastRise rise = new LastRise();
        assertThat(rise.isRecent(0, -1)).isFalse();
        assertThat(rise.isRecent(1, 0)).isTrue();
        assertThat(rise.isRecent(1, 59_999)).isTrue();
        assertThat(rise.isRecent(1, 60_000)).isFalse();
    }
}

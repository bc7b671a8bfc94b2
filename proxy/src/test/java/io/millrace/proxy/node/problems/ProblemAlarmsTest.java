package io.millrace.proxy.node.problems;

import static io.millrace.healthcheck.event.Transition.Kind.CLIENTS_SERVED;
import static io.millrace.healthcheck.event.Transition.Kind.CLIENTS_UNSERVED;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.event.Change;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProblemAlarmsTest {
    private final List<Change> events = new ArrayList<>();
    private final ProblemAlarms alarms = new ProblemAlarms(CLIENTS_UNSERVED, CLIENTS_SERVED, events::add);
    private long second;

    private void run(int seconds, int pools) {
        List<Finding> findings = IntStream.range(0, pools)
                .mapToObj(i -> Finding.of(new Subject("p" + i, "p" + i), Severity.CRITICAL, "what", "advice"))
                .toList();
        for (int i = 0; i < seconds; i++) {
            alarms.follow(findings, TimeUnit.SECONDS.toNanos(second++));
        }
    }

    @Test
    void aProblemThatComesAndGoesKeepsItsSecondAlarm() {
        for (int i = 0; i < 50; i++) {
            run(10, 1);
            run(50, 0);
        }
        assertThat(events).map(Change::kind).containsExactly(CLIENTS_UNSERVED, CLIENTS_SERVED, CLIENTS_UNSERVED);
        run(71, 0);
        assertThat(events).map(Change::kind).hasSize(4).endsWith(CLIENTS_SERVED);
    }

    @Test
    void oneEventStandsForAllPlacesAboveTwenty() {
        run(30, 1000);
        assertThat(events).map(Change::subject).hasSize(21).endsWith("further places");
        run(1, 0);
        assertThat(events).filteredOn(event -> event.kind() == CLIENTS_SERVED).hasSize(21);
    }
}

package io.millrace.proxy.node.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BudgetWatchTest {
    private final BudgetWatch watch = new BudgetWatch();

    private List<String> sample(long totalShed, long second) {
        return watch.sample(totalShed, 56 << 20, TimeUnit.SECONDS.toNanos(second))
                .map(ProblemReport::text)
                .toList();
    }

    @Test
    void listsAProblemUntilNothingWasClosedForAMinute() {
        assertThat(sample(0, 1)).isEmpty();
        assertThat(sample(30, 2)).singleElement().asString().contains("56 MiB", "closed 30 ", "node.memory-budget");
        assertThat(sample(45, 50)).singleElement().asString().contains("closed 45 ");
        assertThat(sample(45, 109)).hasSize(1);
        assertThat(sample(45, 110)).isEmpty();
        assertThat(sample(47, 111)).singleElement().asString().contains("closed 2 ");
    }
}

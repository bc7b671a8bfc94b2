package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.bench.compare.goodput.ImpatientClients.Tally;
import io.millrace.bench.compare.host.Machine;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GoodputStudyTest {
    @Test
    void goodputIsAShareOfTheCapacityAndNotOfTheLoad() {
        assertThat(run("millrace", 1000, 360, 0).value(Figure.GOODPUT)).isEqualTo(90);
    }

    @Test
    void theChartHasALineForDefaultsAndOneForTuning() {
        String svg = svg(
                run("millrace", 50, 200, 0),
                run("millrace-tuned", 50, 200, 0),
                run("millrace", 1000, 0, 0),
                run("millrace-tuned", 1000, 400, 0));

        assertThat(svg)
                .contains("points=\"56,158 286,238\"", "points=\"56,158 286,78\"")
                .doesNotContain("NOT VALID");
    }

    @Test
    void theChartWarnsIfOverOnePercentOfTheRequestsWereNotSent() {
        assertThat(svg(run("millrace", 1000, 0, 41))).contains("NOT VALID");
    }

    private static String svg(Run... runs) {
        return new Picture(Studies.all(), new Summary(List.of(runs))).svg();
    }

    private static Run run(String contender, int percent, int served, int unsent) {
        GoodputStudy study = new GoodputStudy(percent);
        Measured measured = study.measured(new Tally(Collections.nCopies(served, 100_000L), 0, unsent), 10);
        return new Run(
                "",
                study.name(),
                contender,
                Contender.Side.OURS,
                "",
                "",
                List.of(),
                null,
                1,
                Run.keyed(measured.figures()),
                Map.of(),
                new Machine("cpu", 2, "6.1", 1000),
                0);
    }
}

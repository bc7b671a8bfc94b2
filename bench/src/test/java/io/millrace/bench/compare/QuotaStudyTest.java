package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class QuotaStudyTest {
    @Test
    void onlyARunThatUsedItsQuotaHasARate() {
        Measured run = Measured.of(Map.of(Figure.PER_SECOND, 5000.0, Figure.CORE_PERCENT, 24.0));

        assertThat(QuotaStudy.validated(run, 25).figures()).containsEntry(Figure.PER_SECOND, 5000.0);
        assertThat(QuotaStudy.validated(run, 25).errors()).isEmpty();
        assertThat(QuotaStudy.validated(run, 26).figures()).doesNotContainKey(Figure.PER_SECOND);
        assertThat(QuotaStudy.validated(run, 26).errors()).containsValue(92L);
    }
}

package io.millrace.proxy.control.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentFailuresTest {

    private static final long SECOND = 1_000_000_000L;

    private final RecentFailures failures = new RecentFailures();

    @Test
    void failuresCountForSomeSecondsOnly() {
        assertThat(failures.percent("app", 1000, 500, 0)).isNull();
        assertThat(failures.percent("app", 1100, 510, SECOND)).isEqualTo(10);
        assertThat(failures.percent("app", 1500, 510, 5 * SECOND)).isEqualTo(2);
        assertThat(failures.percent("app", 2000, 510, 10 * SECOND)).isZero();
    }

    @Test
    void aFewRequestsMeasureNothing() {
        failures.percent("app", 0, 0, 0);
        assertThat(failures.percent("app", 19, 1, SECOND)).isNull();
        assertThat(failures.percent("app", 20, 1, 2 * SECOND)).isEqualTo(5);
    }

    @Test
    void anOldReportAndLoweredCountersMeasureNothing() {
        failures.percent("app", 0, 0, 0);
        assertThat(failures.percent("app", 100, 100, 61 * SECOND)).isNull();
        assertThat(failures.percent("app", 50, 50, 62 * SECOND)).isNull();
    }
}

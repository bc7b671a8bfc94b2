package io.millrace.proxy.control.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PercentTest {

    @Test
    void eachStyleHasItsPrecision() {
        assertThat(Stream.of(0.0, 0.04, 0.44, 69.5, 100.0).map(Percent::coarse))
                .containsExactly("0 %", "0.0 %", "0.4 %", "70 %", "100 %");
        assertThat(Stream.of(0.0, 0.0025, 0.005, 0.1, 1 / 3.0, 1.0).map(Percent::fine))
                .containsExactly("0 %", "0.25 %", "0.5 %", "10 %", "33.3 %", "100 %");
        assertThat(Stream.of(0.0, 1 / 3.0, 2.0).map(Percent::compact)).containsExactly("0%", "33.3%", "200%");
    }
}

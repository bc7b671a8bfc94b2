package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class CoresTest {
    @Test
    void theLoadGetsUpToTwiceTheCoresOfTheProxy() {
        assertThat(Cores.divide(Cores.parse("0,4-6,8-15"), 2)).isEqualTo(new Cores(List.of(0, 4), List.of(5, 6, 8, 9)));
        assertThat(Cores.divide(Cores.parse("0-1"), 1)).isEqualTo(new Cores(List.of(0), List.of(1)));
    }

    @Test
    void theLoadSharesTheCoresIfNoneAreLeft() {
        assertThat(Cores.divide(Cores.parse("0-1"), 2)).isEqualTo(new Cores(List.of(0, 1), List.of(0, 1)));
    }
}

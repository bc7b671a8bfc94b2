package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FirstAvailableTest {

    @Test
    void theNextOneServesOnlyWhileThoseBeforeItDoNot() {
        Setting setting = new Setting(3);
        FirstAvailable first = new FirstAvailable(new int[] {0, 1, 2}, new double[] {1, 1, 1}, 1);
        assertThat(first.pick(setting, 0)).isZero();
        setting.leftOut.add(0);
        assertThat(first.pick(setting, 0)).isEqualTo(1);
        setting.leftOut.add(1);
        assertThat(first.pick(setting, 0)).isEqualTo(2);
        setting.leftOut.clear();
        assertThat(first.pick(setting, 0)).isZero();
    }

    @Test
    void oneThatStartsSlowlyGetsItsPartAndTheNextOneTheRest() {
        Setting setting = new Setting(3);
        FirstAvailable first = new FirstAvailable(new int[] {0, 1, 2}, new double[] {0.1, 1, 1}, 1);
        int[] counts = new int[3];
        IntStream.range(0, 1000).forEach(any -> counts[first.pick(setting, 0)]++);
        assertThat(counts[0]).isBetween(97, 103);
        assertThat(counts[1]).isEqualTo(1000 - counts[0]);
        setting.leftOut.add(1);
        setting.leftOut.add(2);
        assertThat(first.pick(setting, 0)).as("when there is nobody else").isZero();
    }
}

package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RandomOfTwoTest {

    @Test
    void theSecondIsTakenWhenItIsNoWorseOffWithTheRequestThanTheFirstWithoutIt() {
        for (int w1 = 1; w1 <= 6; w1++) {
            for (int w2 = 1; w2 <= 6; w2++) {
                for (int a1 = 0; a1 <= 12; a1++) {
                    for (int a2 = 0; a2 <= 12; a2++) {
                        Setting setting = new Setting(2);
                        setting.active[0] = a1;
                        setting.active[1] = a2;
                        Preference preference = new LeastRequest(Setting.groups(w1, w2), setting);
                        boolean expected = (a2 + 1) / (double) w2 <= a1 / (double) w1 + 1e-9;
                        assertThat(preference.prefersSecond(0, 1))
                                .as("%d of weight %d against %d of weight %d", a1, w1, a2, w2)
                                .isEqualTo(expected);
                    }
                }
            }
        }
    }

    @Test
    void oneThatIsBusyIsPickedOnlyWhenBothAreAsBusy() {
        Setting setting = new Setting(3);
        setting.active[1] = 5;
        RandomOfTwo two = RandomOfTwo.leastRequest(Setting.groups(1, 1, 1), setting, new SplittableRandom(1), null);
        for (int pick = 0; pick < 1000; pick++) {
            assertThat(two.pick(setting, 0)).isNotEqualTo(1);
        }
        setting.leftOut.add(0);
        setting.leftOut.add(2);
        assertThat(two.pick(setting, 0)).isEqualTo(1);
    }

    /** Against what weights alone do: the fullest of 100 queues after as many arrivals and departures. */
    @Test
    void queuesStayShortAndInProportionToTheWeights() {
        int size = 100;
        int[] weights = IntStream.range(0, size).map(index -> 1 + index % 4).toArray();
        Setting setting = new Setting(size);
        RandomOfTwo two = RandomOfTwo.leastRequest(Setting.groups(weights), setting, new SplittableRandom(2), null);
        SplittableRandom random = new SplittableRandom(3);
        int[] under = new int[10 * IntStream.of(weights).sum()];
        for (int i = 0; i < under.length; i++) {
            under[i] = two.pick(setting, 0);
            setting.active[under[i]]++;
        }
        double fullest = 0;
        for (int turn = 0; turn < 50_000; turn++) {
            int ends = random.nextInt(under.length);
            setting.active[under[ends]]--;
            under[ends] = two.pick(setting, 0);
            setting.active[under[ends]]++;
            fullest = Math.max(fullest, setting.active[under[ends]] / (double) weights[under[ends]]);
        }
        assertThat(fullest)
                .as("active for each weight, 10 on average, seeds 2 and 3")
                .isLessThan(16);
    }

    @Test
    void goesOnWhereItWasWhenWeightsChange() {
        Setting setting = new Setting(4);
        int[] counts = new int[4];
        RandomOfTwo two = null;
        SplittableRandom random = new SplittableRandom(4);
        for (int pick = 0; pick < 4000; pick++) {
            int[] weights = new int[4];
            Arrays.fill(weights, 1 + pick % 3);
            two = RandomOfTwo.leastRequest(Setting.groups(weights), setting, random, two);
            counts[two.pick(setting, 0)]++;
        }
        for (int count : counts) {
            assertThat(count).isBetween(990, 1010);
        }
    }

    @Test
    void aSlowOneIsLeftAfterOneAnswerAndComesBackWhenItIsQuick() {
        Setting setting = new Setting(3);
        Arrays.fill(setting.nanos, 2e6);
        RandomOfTwo two =
                RandomOfTwo.peakEwma(Setting.groups(1, 1, 1), setting, setting, new SplittableRandom(5), null);
        setting.nanos[1] = 500e6;
        for (int pick = 0; pick < 1000; pick++) {
            assertThat(two.pick(setting, 0)).isNotEqualTo(1);
        }
        setting.nanos[1] = 2e6;
        long back = IntStream.range(0, 999)
                .filter(pick -> two.pick(setting, 0) == 1)
                .count();
        assertThat(back).isEqualTo(333);
    }

    @Test
    void quickOnesShareByWhatIsUnderWayToo() {
        Setting setting = new Setting(2);
        setting.nanos[0] = 1e6;
        setting.nanos[1] = 3e6;
        RandomOfTwo two = RandomOfTwo.peakEwma(Setting.groups(1, 1), setting, setting, new SplittableRandom(6), null);
        for (int pick = 0; pick < 400; pick++) {
            setting.active[two.pick(setting, 0)]++;
        }
        assertThat(setting.active[0]).as("three times as quick, less a fifth").isBetween(275, 300);
    }

    @Test
    void thoseThatAreAboutEquallyFastShareByWeight() {
        Setting setting = new Setting(3);
        setting.nanos[0] = 2.0e6;
        setting.nanos[1] = 2.3e6;
        setting.nanos[2] = 1.9e6;
        RandomOfTwo two =
                RandomOfTwo.peakEwma(Setting.groups(2, 1, 1), setting, setting, new SplittableRandom(9), null);
        int[] counts = new int[3];
        IntStream.range(0, 400).forEach(any -> counts[two.pick(setting, 0)]++);
        assertThat(counts).containsExactly(200, 100, 100);
    }

    @Test
    void oneOfWhichNothingIsKnownIsAskedOnceAndThenNoMoreUntilItHasAnswered() {
        Setting setting = new Setting(3);
        Arrays.fill(setting.nanos, 2e6);
        setting.nanos[2] = -1;
        RandomOfTwo two =
                RandomOfTwo.peakEwma(Setting.groups(1, 1, 1), setting, setting, new SplittableRandom(7), null);
        int asked = 0;
        for (int pick = 0; pick < 100; pick++) {
            int picked = two.pick(setting, 0);
            asked += picked == 2 ? 1 : 0;
            setting.active[picked] += picked == 2 ? 1 : 0;
        }
        assertThat(asked).isEqualTo(1);
    }

    @Test
    void weightsCountForWhatIsUnderWay() {
        Setting setting = new Setting(2);
        Arrays.fill(setting.nanos, 1e6);
        RandomOfTwo two = RandomOfTwo.peakEwma(Setting.groups(3, 1), setting, setting, new SplittableRandom(8), null);
        for (int pick = 0; pick < 400; pick++) {
            setting.active[two.pick(setting, 0)]++;
        }
        assertThat(setting.active[0]).isBetween(298, 302);
    }
}

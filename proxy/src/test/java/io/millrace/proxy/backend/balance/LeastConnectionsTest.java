package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeastConnectionsTest {

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void nobodyHasLessForItsWeightThanTheOneThatIsPicked(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int size = 1 + random.nextInt(50);
        int[] weights = random.ints(size, 1, 9).toArray();
        Setting setting = new Setting(size);
        LeastConnections least = new LeastConnections(Setting.groups(weights), setting, random.split(), null);
        List<Integer> open = new ArrayList<>();
        for (int turn = 0; turn < 3000; turn++) {
            setting.leftOut.clear();
            random.ints(random.nextInt(4), 0, size).forEach(setting.leftOut::add);
            if (random.nextInt(3) == 0 && !open.isEmpty()) {
                setting.active[open.remove(random.nextInt(open.size()))]--;
                setting.lookAnew();
                continue;
            }
            int picked = least.pick(setting, 0);
            if (picked < 0) {
                assertThat(setting.leftOut).as("seed %d", seed).hasSize(size);
                continue;
            }
            assertThat(setting.eligible(picked)).isTrue();
            for (int other = 0; other < size; other++) {
                long mine = (long) setting.active[picked] * weights[other];
                assertThat(setting.leftOut.contains(other) || mine <= (long) setting.active[other] * weights[picked])
                        .as("seed %d, turn %d: %d rather than %d", seed, turn, picked, other)
                        .isTrue();
            }
            setting.active[picked]++;
            open.add(picked);
        }
    }

    @Test
    void connectionsThatLastAreEvenToWithinOne() {
        Setting setting = new Setting(7);
        LeastConnections least =
                new LeastConnections(Setting.groups(1, 1, 1, 1, 1, 1, 1), setting, new SplittableRandom(1), null);
        IntStream.range(0, 703).forEach(any -> setting.active[least.pick(setting, 0)]++);
        assertThat(setting.active).contains(100).containsOnly(100, 101);
    }

    @Test
    void countsWhatOthersHavePickedFromTheNextLookOn() {
        Setting setting = new Setting(2);
        LeastConnections least = new LeastConnections(Setting.groups(1, 1), setting, new SplittableRandom(1), null);
        setting.active[0] = 10;
        setting.lookAnew();
        for (int pick = 0; pick < 10; pick++) {
            assertThat(least.pick(setting, 0)).isEqualTo(1);
        }
        assertThat(IntStream.of(least.pick(setting, 0), least.pick(setting, 0)).sum())
                .as("one each")
                .isEqualTo(1);
    }

    @Test
    void oneThatWasBusyForLongDoesNotSaveUpTurns() {
        Setting setting = new Setting(2);
        LeastConnections least = new LeastConnections(Setting.groups(1, 1), setting, new SplittableRandom(1), null);
        setting.active[0] = 1;
        for (int pick = 0; pick < 1000; pick++) {
            setting.lookAnew();
            assertThat(least.pick(setting, 0)).isEqualTo(1);
        }
        setting.active[0] = 0;
        int[] counts = new int[2];
        for (int pick = 0; pick < 100; pick++) {
            setting.lookAnew();
            counts[least.pick(setting, 0)]++;
        }
        assertThat(counts[0]).isBetween(49, 51);
    }

    @Test
    void turnsGoOnWhenWeightsChangeAtEveryPick() {
        Setting setting = new Setting(4);
        SplittableRandom random = new SplittableRandom(9);
        int[] counts = new int[4];
        LeastConnections least = null;
        for (int pick = 0; pick < 4000; pick++) {
            int[] weights = new int[4];
            Arrays.fill(weights, 1 + pick % 3);
            least = new LeastConnections(Setting.groups(weights), setting, random, least);
            counts[least.pick(setting, 0)]++;
        }
        for (int count : counts) {
            assertThat(count).isBetween(990, 1010);
        }
    }
}

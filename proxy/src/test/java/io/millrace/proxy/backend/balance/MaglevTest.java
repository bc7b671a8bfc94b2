package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MaglevTest {
    private static final int[] FIRST_OWNERS = {8, 3, 1, 0, 4, 8, 8, 4, 5, 3, 6, 6};
    private static final int OWNERS_HASH = 112317354;

    /** The indexes that keys at even distances lead to, one for each slot. */
    private static int[] owners(int[] indexes, int[] weights) {
        return owners(indexes, weights, 1);
    }

    private static int[] owners(int[] indexes, int[] weights, int keysForEachSlot) {
        HashMembers members = HashMembers.of(indexes, weights, Setting.identities(2000));
        MaglevTable table = new MaglevTable(members);
        int keys = keysForEachSlot * MaglevTable.SLOTS;
        long distance = Long.divideUnsigned(-1, keys);
        return IntStream.range(0, keys)
                .map(key -> members.indexes[table.position(distance / 2 + key * distance)])
                .toArray();
    }

    private static int[] same(int size, int weight) {
        int[] weights = new int[size];
        Arrays.fill(weights, weight);
        return weights;
    }

    private static double moved(int[] before, int[] after) {
        return IntStream.range(0, before.length)
                        .filter(slot -> before[slot] != after[slot])
                        .count()
                / (double) before.length;
    }

    @Test
    void oneOfAHundredThatGoesComesOrChangesMovesAtMostTwoPercentOfTheKeys() {
        for (int changed = 0; changed < 100; changed += 9) {
            int one = changed;
            int[] all = owners(Setting.indexes(100), same(100, 1));
            int[] others = IntStream.range(0, 100).filter(index -> index != one).toArray();
            double gone = moved(all, owners(others, same(99, 1)));
            assertThat(gone).as("%d goes, and comes back", one).isBetween(0.009, 0.02);
            int[] heavier = same(100, 1);
            heavier[one] = 2;
            assertThat(moved(all, owners(Setting.indexes(100), heavier)))
                    .as("%d becomes twice as heavy", one)
                    .isLessThan(0.02);
            int[] cold = same(100, 100);
            cold[one] = 10;
            assertThat(moved(all, owners(Setting.indexes(100), cold)))
                    .as("%d starts slowly", one)
                    .isLessThan(0.02);
        }
    }

    @Test
    void oneOfAHundredOfDifferentWeightsMovesLittleMoreThanWhatItHas() {
        int[] weights = new SplittableRandom(1).ints(100, 1, 11).toArray();
        int[] all = owners(Setting.indexes(100), weights);
        for (int changed = 0; changed < 100; changed += 9) {
            int one = changed;
            double had = IntStream.of(all).filter(owner -> owner == one).count() / (double) MaglevTable.SLOTS;
            int[] without = weights.clone();
            without[one] = 0;
            assertThat(moved(all, owners(Setting.indexes(100), without)))
                    .as("%d of weight %d", one, weights[one])
                    .isLessThan(had + 0.015);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void everyNodeHasTheSameTableWhateverTheOrderInItsFile(long seed) {
        List<Integer> order = IntStream.range(0, 50).boxed().collect(Collectors.toList());
        int[] weights = new Random(seed).ints(50, 1, 5).toArray();
        int[] expected = owners(Setting.indexes(50), weights);
        Collections.shuffle(order, new Random(seed));
        int[] shuffled = order.stream().mapToInt(Integer::intValue).toArray();
        int[] theirs = IntStream.of(shuffled).map(index -> weights[index]).toArray();
        assertThat(owners(shuffled, theirs)).as("seed %d", seed).isEqualTo(expected);
    }

    /** A change of these numbers moves clients of running clusters, and needs a word in the changelog. */
    @Test
    void theTableIsTheSameInEveryVersion() {
        int[] owners = owners(Setting.indexes(10), same(10, 1));
        assertThat(Arrays.copyOf(owners, 12)).containsExactly(FIRST_OWNERS);
        assertThat(Arrays.hashCode(owners)).isEqualTo(OWNERS_HASH);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 10", "3, 256", "100, 10", "1000, 1"})
    void everyMemberHasItsWeightsShareOfTheKeysToWithinOnePercent(int size, int heaviest) {
        int[] weights = new SplittableRandom(2).ints(size, 1, heaviest + 1).toArray();
        int[] counts = new int[size];
        int[] owners = owners(Setting.indexes(size), weights, 100);
        IntStream.of(owners).forEach(owner -> counts[owner]++);
        double total = IntStream.of(weights).sum();
        for (int index = 0; index < size; index++) {
            assertThat(counts[index] * total / weights[index] / owners.length)
                    .as("%d of %d, of its share", index, size)
                    .isCloseTo(1, within(0.01));
        }
    }

    @Test
    void aMemberTooLightForASlotHasItsShareToo() {
        int[] weights = {65_000, 65_000, 1};
        long itsKeys = IntStream.of(owners(Setting.indexes(3), weights, 100))
                .filter(owner -> owner == 2)
                .count();
        assertThat(itsKeys).isBetween(30L, 70L);
    }

    @Test
    void aKeyKeepsItsIndexAndKeysOfALostOneAreSharedByAllOthers() {
        Setting setting = new Setting(10);
        HashMembers members = Setting.members(same(10, 1));
        Maglev maglev = new Maglev(members, new MaglevTable(members), null, 0);
        SplittableRandom keys = new SplittableRandom(3);
        int[] inherited = new int[10];
        for (int i = 0; i < 20_000; i++) {
            long key = keys.nextLong();
            int before = maglev.pick(setting, key);
            setting.leftOut.add(4);
            int after = maglev.pick(setting, key);
            setting.leftOut.clear();
            assertThat(after == before || before == 4).isTrue();
            inherited[after] += before == 4 ? 1 : 0;
        }
        for (int index = 0; index < 10; index++) {
            assertThat(inherited[index])
                    .as("keys of 4 at %d", index)
                    .isBetween(index == 4 ? 0 : 150, index == 4 ? 0 : 300);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void nobodyHasMoreThanABoundsWorthAndOneHoweverFewKeysThereAre(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int size = 2 + random.nextInt(20);
        int[] weights = random.ints(size, 1, 5).toArray();
        double totalWeight = IntStream.of(weights).sum();
        for (boolean table : new boolean[] {true, false}) {
            Setting setting = new Setting(size);
            HashMembers members = Setting.members(weights);
            Balancer balancer = table
                    ? new Maglev(members, new MaglevTable(members), setting, 1.25)
                    : new Rendezvous(members, setting, 1.25);
            int total = 0;
            for (int turn = 0; turn < 5000; turn++) {
                int picked = balancer.pick(setting, HashKey.mix(random.nextInt(3)));
                setting.active[picked]++;
                total++;
                assertThat(setting.active[picked])
                        .as("seed %d, turn %d, weight %d of %f", seed, turn, weights[picked], totalWeight)
                        .isLessThanOrEqualTo((int) (1.25 * total * weights[picked] / totalWeight + 1));
                if (random.nextInt(3) == 0) {
                    int ends = random.nextInt(size);
                    total -= setting.active[ends] > 0 ? 1 : 0;
                    setting.active[ends] -= setting.active[ends] > 0 ? 1 : 0;
                    setting.lookAnew();
                }
            }
        }
    }

    @Test
    void aKeyWhoseIndexIsFullGoesOnToTheSameSecondOneEachTime() {
        Setting setting = new Setting(10);
        HashMembers members = Setting.members(same(10, 1));
        Maglev maglev = new Maglev(members, new MaglevTable(members), setting, 1.25);
        for (long key = 0; key < 100; key++) {
            Arrays.fill(setting.active, 0);
            setting.lookAnew();
            int home = maglev.pick(setting, key);
            setting.active[home] = 50;
            setting.lookAnew();
            int second = maglev.pick(setting, key);
            setting.lookAnew();
            assertThat(second).isNotEqualTo(home);
            assertThat(maglev.pick(setting, key)).isEqualTo(second);
        }
    }
}

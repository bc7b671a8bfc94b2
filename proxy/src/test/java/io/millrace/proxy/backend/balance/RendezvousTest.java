package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RendezvousTest {

    /** By the definition, without a short cut. */
    private static int best(int[] weights, long key, IntPredicate candidates) {
        int best = -1;
        double bestLot = 0;
        for (int index = 0; index < weights.length; index++) {
            double u = (HashKey.mix(key ^ Setting.identity(index)) >>> 12) * 0x1p-52;
            double lot = -StrictMath.log(u) / weights[index];
            if (candidates.test(index) && (best < 0 || lot < bestLot)) {
                best = index;
                bestLot = lot;
            }
        }
        return best;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void theBestLotWins(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int size = 1 + random.nextInt(40);
        int[] weights = random.ints(size, 1, 257).toArray();
        Setting setting = new Setting(size);
        Rendezvous rendezvous = new Rendezvous(Setting.members(weights), null, 0);
        for (int i = 0; i < 5000; i++) {
            setting.leftOut.clear();
            random.ints(random.nextInt(3), 0, size).forEach(setting.leftOut::add);
            long key = random.nextLong();
            assertThat(rendezvous.pick(setting, key))
                    .as("seed %d", seed)
                    .isEqualTo(best(weights, key, setting::eligible));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 6, 7, 8})
    void theBestLotWithRoomWinsAndWithoutRoomTheBest(long seed) {
        double factor = 1.2345;
        SplittableRandom random = new SplittableRandom(seed);
        int size = 1 + random.nextInt(40);
        int[] weights = random.ints(size, 1, 257).toArray();
        double share = factor / IntStream.of(weights).sum();
        Setting setting = new Setting(size);
        Rendezvous rendezvous = new Rendezvous(Setting.members(weights), setting, factor);
        for (int i = 0; i < 5000; i++) {
            if (i % 50 == 0) {
                Arrays.setAll(setting.active, index -> random.nextInt(10));
                setting.lookAnew();
            }
            setting.leftOut.clear();
            random.ints(random.nextInt(size), 0, size).forEach(setting.leftOut::add);
            int total = IntStream.of(setting.active).sum();
            long key = random.nextLong();
            int withRoom = best(
                    weights,
                    key,
                    index -> setting.eligible(index) && setting.active[index] <= share * weights[index] * (total + 1));
            int picked = rendezvous.pick(setting, key);
            assertThat(picked)
                    .as("seed %d", seed)
                    .isEqualTo(withRoom >= 0 ? withRoom : best(weights, key, setting::eligible));
            setting.active[picked]++;
        }
    }

    @Test
    void onlyTheKeysOfTheOneThatChangesMove() {
        Setting setting = new Setting(11);
        Rendezvous ten = new Rendezvous(Setting.members(1, 2, 1, 2, 1, 2, 1, 2, 1, 2), null, 0);
        Rendezvous heavier = new Rendezvous(Setting.members(1, 2, 1, 4, 1, 2, 1, 2, 1, 2), null, 0);
        Rendezvous eleven = new Rendezvous(Setting.members(1, 2, 1, 2, 1, 2, 1, 2, 1, 2, 1), null, 0);
        SplittableRandom keys = new SplittableRandom(5);
        IntStream.range(0, 20_000).mapToLong(any -> keys.nextLong()).forEach(key -> {
            int before = ten.pick(setting, key);
            assertThat(heavier.pick(setting, key)).isIn(before, 3);
            assertThat(eleven.pick(setting, key)).isIn(before, 10);
        });
    }

    @Test
    void theOrderInTheFileDoesNotMatter() {
        Setting setting = new Setting(5);
        HashMembers one = HashMembers.of(new int[] {0, 1, 2, 3, 4}, new int[] {5, 4, 3, 2, 1}, Setting.identities(5));
        HashMembers other = HashMembers.of(new int[] {3, 0, 4, 1, 2}, new int[] {2, 5, 1, 4, 3}, Setting.identities(5));
        for (long key = 0; key < 1000; key++) {
            assertThat(new Rendezvous(one, null, 0).pick(setting, HashKey.mix(key)))
                    .isEqualTo(new Rendezvous(other, null, 0).pick(setting, HashKey.mix(key)));
        }
    }
}

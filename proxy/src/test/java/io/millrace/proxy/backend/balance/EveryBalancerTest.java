package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What holds for every algorithm. */
class EveryBalancerTest {
    private static final int MILLION = 1_000_000;

    /** The algorithms, each over any weights. */
    enum Kind {
        ROUND_ROBIN,
        LEAST_REQUEST,
        LEAST_CONNECTIONS,
        PEAK_EWMA,
        MAGLEV,
        MAGLEV_BOUNDED,
        RENDEZVOUS,
        RENDEZVOUS_BOUNDED,
        FIRST_AVAILABLE;

        Balancer over(Setting setting, long seed, int... weights) {
            WeightGroups groups = Setting.groups(weights);
            HashMembers members = Setting.members(weights);
            SplittableRandom random = new SplittableRandom(seed);
            return switch (this) {
                case ROUND_ROBIN -> new SmoothWeightedRoundRobin(groups, random);
                case LEAST_REQUEST -> RandomOfTwo.leastRequest(groups, setting, random, null);
                case LEAST_CONNECTIONS -> new LeastConnections(groups, setting, random, null);
                case PEAK_EWMA -> RandomOfTwo.peakEwma(groups, setting, setting, random, null);
                case MAGLEV -> new Maglev(members, new MaglevTable(members), null, 0);
                case MAGLEV_BOUNDED -> new Maglev(members, new MaglevTable(members), setting, 1.25);
                case RENDEZVOUS -> new Rendezvous(members, null, 0);
                case RENDEZVOUS_BOUNDED -> new Rendezvous(members, setting, 1.25);
                case FIRST_AVAILABLE ->
                    new FirstAvailable(
                            IntStream.range(0, weights.length)
                                    .filter(index -> weights[index] > 0)
                                    .toArray(),
                            IntStream.of(weights)
                                    .filter(weight -> weight > 0)
                                    .mapToDouble(weight -> 1)
                                    .toArray(),
                            seed);
            };
        }
    }

    @ParameterizedTest
    @EnumSource
    void picksNobodyWhenNobodyIsEligible(Kind kind) {
        Setting setting = new Setting(5);
        Balancer balancer = kind.over(setting, 1, 1, 2, 3, 4, 5);
        setting.leftOut.addAll(IntStream.range(0, 5).boxed().toList());
        for (long key = 0; key < 100; key++) {
            assertThat(balancer.pick(setting, key)).isEqualTo(-1);
            assertThat(balancer.draw(setting, key)).isEqualTo(-1);
        }
        assertThat(kind.over(setting, 1).pick(setting, 7)).as("of none").isEqualTo(-1);
        assertThat(kind.over(setting, 1, 0, 0).pick(setting, 7))
                .as("of no weights")
                .isEqualTo(-1);
    }

    @ParameterizedTest
    @EnumSource
    void findsTheOnlyOneThatIsEligible(Kind kind) {
        SplittableRandom random = new SplittableRandom(11);
        for (int round = 0; round < 50; round++) {
            int size = 1 + random.nextInt(60);
            Setting setting = new Setting(size);
            Arrays.setAll(setting.active, index -> random.nextInt(50));
            Balancer balancer =
                    kind.over(setting, round, random.ints(size, 1, 257).toArray());
            int only = random.nextInt(size);
            IntStream.range(0, size).filter(index -> index != only).forEach(setting.leftOut::add);
            assertThat(balancer.pick(setting, random.nextLong()))
                    .as("round %d of seed 11", round)
                    .isEqualTo(only);
            assertThat(balancer.draw(setting, random.nextLong()))
                    .as("drawn in round %d", round)
                    .isEqualTo(only);
        }
    }

    @ParameterizedTest
    @EnumSource
    void neverPicksWhatIsLeftOutOrHasNoWeight(Kind kind) {
        SplittableRandom random = new SplittableRandom(12);
        for (int round = 0; round < 20; round++) {
            int size = 2 + random.nextInt(40);
            int[] weights = random.ints(size, 0, 4).toArray();
            Setting setting = new Setting(size);
            Balancer balancer = kind.over(setting, round, weights);
            for (int pick = 0; pick < 200; pick++) {
                setting.leftOut.clear();
                random.ints(size / 2, 0, size).forEach(setting.leftOut::add);
                boolean somebody = IntStream.range(0, size)
                        .anyMatch(index -> weights[index] > 0 && !setting.leftOut.contains(index));
                int picked = balancer.pick(setting, random.nextLong());
                assertThat(picked >= 0).as("round %d of seed 12", round).isEqualTo(somebody);
                if (picked >= 0) {
                    assertThat(setting.leftOut).as("round %d of seed 12", round).doesNotContain(picked);
                    assertThat(weights[picked]).isPositive();
                    setting.active[picked]++;
                }
                if (pick % 20 == 0) {
                    setting.lookAnew();
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST_AVAILABLE")
    void aMillionPicksAreWithinOnePercentOfTheWeights(Kind kind) {
        SplittableRandom random = new SplittableRandom(13);
        // Of what is hashed, the shares of keys are exact; that a million drawn keys fall evenly is for chance to say.
        int most = kind.ordinal() >= Kind.MAGLEV.ordinal() ? 5 : 100;
        int[][] weightSets = {{5, 1, 1}, random.ints(most, 40, 257).toArray()};
        for (int[] weights : weightSets) {
            Setting setting = new Setting(weights.length);
            Balancer balancer = kind.over(setting, 13, weights);
            int[] counts = new int[weights.length];
            for (int pick = 0; pick < MILLION; pick++) {
                counts[balancer.pick(setting, random.nextLong())]++;
            }
            double total = IntStream.of(weights).sum();
            for (int index = 0; index < weights.length; index++) {
                double expected = MILLION * weights[index] / total;
                assertThat(Math.abs(counts[index] - expected) / expected)
                        .as("%s: %d of %s", kind, index, Arrays.toString(weights))
                        .isLessThan(0.01);
            }
        }
    }
}

package io.millrace.healthcheck;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ListDiffTest {

    @Test
    void carryingTheOldListGivesTheNewOne() {
        Random random = new Random(1);
        for (int round = 0; round < 2_000; round++) {
            List<Integer> before = random.ints(random.nextInt(12), 0, 8).boxed().toList();
            List<Integer> after = random.ints(random.nextInt(12), 0, 8).boxed().toList();

            ListDiff diff = ListDiff.of(before, after);

            assertThat(diff.carry(before, after::get)).isEqualTo(after);
            List<Integer> balance = new ArrayList<>(before);
            balance.addAll(diff.added(after));
            diff.removed(before).forEach(balance::remove);
            assertThat(balance).containsExactlyInAnyOrderElementsOf(after);
            assertThat(diff.isEmpty()).isEqualTo(before.equals(after));
            assertThat(diff.addedIndexes().stream().mapToObj(after::get).toList())
                    .isEqualTo(diff.added(after));
            assertThat(diff.removedIndexes().stream().mapToObj(before::get).toList())
                    .isEqualTo(diff.removed(before));
            List<Integer> inPlace = new ArrayList<>(before);
            diff.carryInPlace(inPlace, after::get);
            assertThat(inPlace).isEqualTo(after);
            assertThat(diff.carryBits(odd(before), odd(after)::get)).isEqualTo(odd(after));
        }
    }

    private static BitSet odd(List<Integer> numbers) {
        BitSet indexes = new BitSet();
        IntStream.range(0, numbers.size()).forEach(index -> indexes.set(index, numbers.get(index) % 2 == 1));
        return indexes;
    }

    @Test
    void readsOnlyTheElementsAtADifference() {
        Set<Integer> read = new HashSet<>();
        record Watched(int id, Set<Integer> read) {
            @Override
            public boolean equals(Object other) {
                read.add(id);
                return other instanceof Watched that && id == that.id;
            }

            @Override
            public int hashCode() {
                read.add(id);
                return id;
            }
        }
        List<Watched> before =
                IntStream.range(0, 1_000).mapToObj(id -> new Watched(id, read)).toList();
        List<Watched> after = new ArrayList<>(before);
        after.set(990, new Watched(-1, read));
        after.remove(500);
        after.add(10, new Watched(-2, read));

        ListDiff diff = ListDiff.of(before, after);

        assertThat(diff.added(after)).map(Watched::id).containsExactly(-2, -1);
        assertThat(diff.removed(before)).map(Watched::id).containsExactly(500, 990);
        assertThat(read).isSubsetOf(-2, -1, 10, 11, 500, 501, 502, 990, 991);
    }

    @Test
    void keepsNoElementAcrossParts() {
        ListDiff diff = ListDiff.concat(
                List.of(ListDiff.of(List.of("a", "b"), List.of("a")), ListDiff.of(List.of("c"), List.of("b", "c"))));

        assertThat(diff.carryInts(new int[] {10, 11, 12}, index -> -index)).containsExactly(10, -1, 12);
    }
}

package io.millrace.proxy.backend.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WeightGroupsTest {

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 7, 8, 40})
    void eachOfTheOthersHasAsManyPlacesAsItsWeight(int size) {
        int[] weights = new SplittableRandom(size).ints(size, 0, 12).toArray();
        weights[0] = 5;
        WeightGroups groups = Setting.groups(weights);
        for (int left = 0; left < size; left++) {
            if (weights[left] > 0) {
                int[] places = new int[size];
                for (long place = 0; place < groups.total() - weights[left]; place++) {
                    places[groups.atWithout(left, place)]++;
                }
                int[] expected = weights.clone();
                expected[left] = 0;
                assertThat(places).as("without %d", left).containsExactly(expected);
            }
        }
    }
}

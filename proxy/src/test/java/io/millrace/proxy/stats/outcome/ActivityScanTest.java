package io.millrace.proxy.stats.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ActivityScanTest {

    private static final int PASSES = 20;
    private static final int ITEM = 300;

    private final ActivityScan<OutcomeCounts> scan = new ActivityScan<>(counts -> counts);
    private List<OutcomeCounts> items = Stream.generate(OutcomeCounts::new)
            .limit(PASSES * ActivityScan.IN_ROTATION)
            .toList();

    private List<Integer> pass(boolean keep) {
        List<Integer> visited = new ArrayList<>();
        scan.run(items, index -> visited.add(index) && keep);
        return visited;
    }

    @BeforeEach
    void settle() {
        pass(false);
        pass(false);
    }

    @Test
    void idleItemsAreVisitedOnlyInRotation() {
        assertThat(Stream.generate(() -> pass(false)).limit(PASSES).flatMap(List::stream))
                .hasSameSizeAs(items)
                .doesNotHaveDuplicates();
    }

    @Test
    void anOutcomeBringsTwoVisitsEvenIfAnotherScanSawItFirst() {
        items.get(ITEM).add(Cause.SERVED);
        new ActivityScan<OutcomeCounts>(counts -> counts).run(items, index -> false);

        assertThat(pass(false)).contains(ITEM);
        assertThat(pass(false)).contains(ITEM);
        assertThat(pass(false)).doesNotContain(ITEM);
    }

    @Test
    void aTouchedItemIsVisitedForAsLongAsTheVisitorWants() {
        items.get(ITEM).touch();
        for (int i = 0; i < 5; i++) {
            assertThat(pass(i < 4)).contains(ITEM);
        }
        assertThat(pass(false)).doesNotContain(ITEM);
    }

    @Test
    void aRestartFindsAnItemThatWasReplacedWithinTheList() {
        items = new ArrayList<>(items);
        settle();
        items.set(ITEM, new OutcomeCounts());
        scan.restart();
        assertThat(pass(false)).hasSameSizeAs(items);
        settle();

        items.get(ITEM).touch();
        assertThat(pass(false)).contains(ITEM);
    }

    @Test
    void aNewListIsVisitedInFull() {
        items = items.subList(1, ITEM);
        assertThat(pass(false)).hasSameSizeAs(items);
    }
}

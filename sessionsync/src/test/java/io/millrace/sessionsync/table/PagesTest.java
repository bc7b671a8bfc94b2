package io.millrace.sessionsync.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PagesTest {
    private static final int MANY = 5_001;

    /* One chunk outside the heap, the others in it. */
    private static Pages pages(int stride) {
        return new Pages(stride, new TableMemory(100_000, ByteBuffer::allocateDirect), Pace.UNBROKEN);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void noTwoSlotsShareANumber(int stride) {
        Pages pages = pages(stride);
        pages.giveBack(pages.take(MANY / 2));
        pages.giveBack(pages.blank());
        Slots[] all = {pages.take(MANY), pages.take(MANY)};
        int each = MANY * stride;
        IntStream.range(0, 2 * each).forEach(i -> all[i / each].set(i % each / stride, i % stride, i + 1));
        assertThat(IntStream.range(0, 2 * each))
                .allMatch(i -> all[i / each].get(i % each / stride, i % stride) == i + 1);
        assertThat(pages.blank().get(0, Slots.ENDPOINT)).isZero();
    }

    @Test
    void whatWasGivenBackServesAgainAndIsEmpty() {
        Pages pages = pages(4);
        Slots first = pages.take(MANY);
        IntStream.range(0, MANY).forEach(slot -> first.set(slot, Slots.ENDPOINT, 1));
        long bytes = pages.bytes();
        pages.giveBack(first);
        Slots second = pages.take(MANY);
        assertThat(pages.bytes()).isEqualTo(bytes);
        assertThat(IntStream.range(0, MANY)).allMatch(slot -> second.get(slot, Slots.ENDPOINT) == 0);
    }
}

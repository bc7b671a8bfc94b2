package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClosedStreamsTest {

    @ParameterizedTest
    @CsvSource({"0, 128", "100, 128", "200, 200"})
    void knowsTheLastOnesAndForgetsTheOlder(int streams, int known) {
        ClosedStreams closed = new ClosedStreams(streams);
        assertThat(closed.endOrNull(1)).isNull();
        ClosedStreams.End[] ends = ClosedStreams.End.values();
        for (int i = 0; i < 300; i++) {
            closed.add(2 * i + 1, ends[i % ends.length]);
        }
        for (int i = 0; i < 300; i++) {
            assertThat(closed.endOrNull(2 * i + 1)).isEqualTo(i < 300 - known ? null : ends[i % ends.length]);
        }
    }
}

package io.millrace.proxy.feature.policy.split;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.StripedLongs;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SplitSequenceTest {
    @Test
    void threadsThatCountAloneStillFollowTheWeights() {
        SplitSequence sequence = new SplitSequence();
        long tenth = IntStream.range(0, 10 * SplitSequence.SHARED_REQUESTS)
                .parallel()
                .filter(request -> Split.spread(sequence.next(), 10) == 0)
                .count();
        assertThat(Math.abs(tenth - SplitSequence.SHARED_REQUESTS)).isLessThan(5L * (StripedLongs.STRIPES + 1));
    }
}

package io.millrace.proxy.node.reload;

import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The outcomes of one listener before a reload.
 *
 * @param spans all end at the reload, and each is a second longer than the one before; at least one
 */
@NullMarked
record GuardBaseline(List<OutcomeSnapshot> spans) {

    OutcomeSnapshot whole() {
        return spans.get(spans.size() - 1);
    }

    /** What to compare a signal with. */
    FailureCount count(GuardSignal signal) {
        return GuardRule.baseline(IntStream.of(spans.size(), 15, 5, 2, 1)
                .mapToObj(seconds -> signal.count(spans.get(Math.min(seconds, spans.size()) - 1)))
                .toList());
    }

    /** Whether the refusals since the reload exceed their earlier share by no more than one burst, as of a scanner. */
    boolean explainsRefusals(OutcomeSnapshot after) {
        long[] refused =
                spans.stream().mapToLong(span -> span.count(Outcome.REFUSED)).toArray();
        long burst = 0;
        for (int i = 0; i < refused.length; i++) {
            // Two seconds, because a burst may straddle a sample.
            burst = Math.max(burst, refused[i] - (i < 2 ? 0 : refused[i - 2]));
        }
        double share = (double) whole().count(Outcome.REFUSED) / Math.max(1, whole().total());
        return after.count(Outcome.REFUSED) - burst <= share * after.total();
    }
}

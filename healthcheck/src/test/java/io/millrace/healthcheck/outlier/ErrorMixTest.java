package io.millrace.healthcheck.outlier;

import static io.millrace.healthcheck.outlier.TrafficField.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.ListDiff;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ErrorMixTest {

    @ParameterizedTest
    @ValueSource(longs = {0, 100 * 86_400, -100 * 86_400})
    void aReloadThatTurnsEjectionOnKnowsTheUsualRateAtAnyClockOrigin(long originSeconds) {
        TrafficField pool = TrafficField.of(2);
        OutlierPolicy policy = pool.policy;
        OutlierDetector detector = new OutlierDetector(1, new Siblings() {
            @Override
            public boolean well(int member) {
                return true;
            }

            @Override
            public boolean passedOver(int member) {
                return false;
            }
        });
        Traffic traffic = pool.members.getFirst().traffic();
        long nowNanos = originSeconds * SECOND;
        detector.apply(null, ListDiff.whole(0, 2), pool.members::get, nowNanos);
        nowNanos = respond(traffic, 200, 600, nowNanos);
        detector.apply(policy, ListDiff.whole(2, 2), pool.members::get, nowNanos);

        for (int round = 0; round < 20; round++) {
            nowNanos = respond(traffic, 503, 2, nowNanos);
            nowNanos = respond(traffic, 200, 2, nowNanos);
        }

        assertThat(detector.mayBeFull(0, nowNanos)).isFalse();
    }

    /** Ten requests a second. A success takes 100 ms, an error no time. Returns the instant after them. */
    private static long respond(Traffic traffic, int status, int requests, long fromNanos) {
        long gapNanos = SECOND / 10;
        for (int i = 0; i < requests; i++) {
            long sentNanos = fromNanos + i * gapNanos;
            Passage passage = new Passage();
            passage.begin(traffic, 0, sentNanos);
            passage.responded(status, false, sentNanos + (status == 200 ? gapNanos : 0));
            passage.judged(status);
            passage.end();
        }
        return fromNanos + requests * gapNanos;
    }
}

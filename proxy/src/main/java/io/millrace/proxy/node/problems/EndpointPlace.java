package io.millrace.proxy.node.problems;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.tally.Bounds;
import io.millrace.proxy.stats.tally.Histogram;
import io.millrace.proxy.stats.tally.Phase;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** An endpoint. It also notices requests that hang, which have no outcome while their clients keep waiting. */
@NullMarked
final class EndpointPlace extends Place {

    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(RECENT_SECONDS);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MIN_GROWTH_SECONDS = 3;
    private static final int MIN_WAITING = 3;

    final Endpoint endpoint;

    private int mostInFlight;
    private int growthSeconds;
    private boolean hangs;

    EndpointPlace(Endpoint endpoint) {
        super(endpoint.tally().outcomes(), Scope.POOL, 0.5);
        this.endpoint = endpoint;
    }

    void sample(long nowNanos) {
        episode.add(advance());
        long silentNanos = endpoint.traffic().silentNanos(nowNanos);
        int waiting = endpoint.traffic().inFlight() - endpoint.withoutClient().get();
        if (silentNanos < SECOND_NANOS || waiting <= 0) {
            mostInFlight = 0;
            growthSeconds = 0;
        } else if (waiting > mostInFlight) {
            mostInFlight = waiting;
            growthSeconds++;
        }
        hangs = waiting >= MIN_WAITING
                && silentNanos >= SILENT_NANOS
                && growthSeconds >= MIN_GROWTH_SECONDS
                && usuallyResponds();
    }

    @Override
    boolean atRest() {
        return super.atRest() && mostInFlight == 0 && endpoint.traffic().inFlight() == 0;
    }

    /** False for a server of long polls. The last range of a histogram begins at 10 s. */
    private boolean usuallyResponds() {
        Histogram times = endpoint.tally().histogramOrNull(Phase.ANSWER);
        return times != null && 100 * times.counts()[Bounds.count() - 1] < times.total();
    }

    /** Whether waiting clients pile up, and none has had a response for 10 s. */
    boolean hangs() {
        return hangs;
    }
}

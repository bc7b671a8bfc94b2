package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Turns the probes of one check into round trips and losses for a {@link LinkQuality}. Pure.
 *
 * <p>A lost packet rarely fails a probe. Either the next probe passes first, and the checker cancels this one without a
 * result, or a retransmission makes it pass late. Both count as lost. Losses are reported only with the next pass, so
 * that those which lead to DOWN are an outage instead.
 */
@NullMarked
final class ProbeSampler {

    private final LinkQuality quality;
    private final long retransmissionNanos;

    /** The starts of the unanswered probes, oldest first. The checker limits their number. */
    private final List<Long> waiting = new ArrayList<>(1);

    private int timedOut;

    /** False until a result leaves the target UP. The first probe also waits for ARP and for code to load. */
    private boolean up;

    ProbeSampler(LinkQuality quality, Duration retransmissionTime) {
        this.quality = quality;
        this.retransmissionNanos = retransmissionTime.toNanos();
    }

    void started(long startedNanos) {
        waiting.add(startedNanos);
    }

    /** {@code status} includes this result. Its duration leaves out the pauses of the process. */
    void ended(ProbeResult result, long startedNanos, CheckStatus status, long nowNanos) {
        int overtaken = waiting.indexOf(startedNanos);
        waiting.remove(Long.valueOf(startedNanos));
        boolean counts = up && overtaken >= 0;
        up = status.health() == Health.UP;
        if (!up) {
            waiting.clear();
            timedOut = 0;
            quality.interrupt();
        }
        if (result.outcome() == ProbeResult.Outcome.PASS) {
            if (counts) {
                for (int lost = timedOut + overtaken; lost > 0; lost--) {
                    quality.add(LinkQuality.LOST, nowNanos);
                }
                long nanos = status.lastDurationNanos();
                quality.add(nanos < retransmissionNanos ? nanos : LinkQuality.LOST, nowNanos);
                timedOut = 0;
            }
            // A pass that settles the check also cancels the later probes, whatever would have become of them.
            waiting.subList(0, status.inFlight() == 0 ? waiting.size() : Math.max(0, overtaken))
                    .clear();
        } else if (counts && up && result.unanswered() && result.reason() != ProbeResult.Reason.REFUSED) {
            timedOut++;
        }
    }
}

package io.millrace.healthcheck.schedule;

import io.millrace.healthcheck.probe.Egress;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.healthcheck.verdict.ProbeResult.Outcome;
import io.millrace.healthcheck.verdict.ProbeResult.Reason;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What probes measure of a link: how long the reply to their first packet took, in own time. Over TCP that is the
 * handshake, so a slow or failing server does not count against the link.
 *
 * <p>A lost packet rarely fails a probe. Either a later probe passes first and this one is cancelled, or a
 * retransmission makes it pass late. Both count as lost.
 */
@NullMarked
public final class RoundTrips {

    /** Stands for a first packet that got no reply. */
    public static final long LOST = -1;

    private RoundTrips() {}

    /** Oldest first. Probes that started after {@code ended} are left out: they had no time to show a loss. */
    static List<Long> of(Flight ended, ProbeResult result, List<Flight> cancelled, long nowNanos) {
        List<Long> all = new ArrayList<>(1);
        for (Flight flight : cancelled) {
            if (flight.tookOffNanos < ended.tookOffNanos) {
                all.add(flight.connectNanos());
            }
        }
        if (ended.connectNanos() != LOST) {
            all.add(ended.connectNanos());
        } else if (result.outcome() == Outcome.PASS) {
            all.add(nowNanos - ended.tookOffNanos);
        } else if (result.unanswered() && result.reason() != Reason.REFUSED) {
            all.add(LOST);
        }
        all.replaceAll(nanos -> nanos < Egress.RETRANSMISSION.toNanos() ? nanos : LOST);
        return all;
    }
}

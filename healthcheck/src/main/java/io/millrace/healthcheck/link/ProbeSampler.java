package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.schedule.CheckStatus;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Passes the round trips of one check to a {@link LinkQuality}, except those of an outage. Pure. */
@NullMarked
final class ProbeSampler {

    private final LinkQuality quality;

    /** Held back while the check fails, which lasts until it passes or is DOWN. */
    private final List<Long> pending = new ArrayList<>();

    /** False before the first result too: that probe also waits for ARP and for code to load. */
    private boolean alive;

    ProbeSampler(LinkQuality quality) {
        this.quality = quality;
    }

    /** {@code status} is that of the check after these probes. */
    void add(List<Long> roundTripsNanos, CheckStatus status, long nowNanos) {
        if (alive) {
            pending.addAll(roundTripsNanos);
        }
        alive = status.health() == Health.UP || status.health() == Health.DEGRADED;
        if (!alive) {
            pending.clear();
            quality.interrupt();
        } else if (status.contrary() == 0) {
            pending.forEach(nanos -> quality.add(nanos, nowNanos));
            pending.clear();
        }
    }
}

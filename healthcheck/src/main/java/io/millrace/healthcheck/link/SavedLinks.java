package io.millrace.healthcheck.link;

import io.millrace.healthcheck.Health;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link LinkMonitor} knows, for the monitor of another process with the same monotonic clock.
 *
 * @param qualities null from release 0.5.0
 */
@NullMarked
public record SavedLinks(
        List<OfPath> paths, List<OfZone> zones, @Nullable List<OfLink> qualities) {

    /**
     * The loss and delay of one link, and the verdict on them.
     *
     * @param source what was probed
     * @param roundTripsNanos of the last checks, oldest first; -1 for a lost one
     * @param returningSinceNanos the start of the running hold-down; null for none
     */
    public record OfLink(
            String link,
            String source,
            List<Long> roundTripsNanos,
            Excess loss,
            Excess delay,
            boolean degraded,
            @Nullable Long returningSinceNanos) {}

    /**
     * The verdict on one target over one link.
     *
     * @param target its address and port
     * @param blamed whether the target answers over another link
     */
    public record OfPath(String link, String target, Health health, boolean blamed) {}

    /**
     * The verdict on one link towards one zone.
     *
     * @param blamed whether the checks of the endpoints show the link to be at fault
     * @param factor by which flapping has multiplied the hold-down
     * @param recoveredNanos when the link last began to work again; null if it never did
     */
    public record OfZone(
            String link,
            String pool,
            String zone,
            LinkState state,
            boolean blamed,
            String cause,
            int factor,
            @Nullable Long recoveredNanos) {}
}

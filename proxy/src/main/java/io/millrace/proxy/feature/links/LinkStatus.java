package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.link.LinkState;
import io.millrace.healthcheck.link.QualityStatus;
import io.millrace.healthcheck.link.ZoneLinkStatus;
import io.millrace.proxy.net.egress.Link;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The health and load of one link. Rates are bits a second; peaks are those of the last minute.
 *
 * @param zones its status towards each zone; one entry with an empty zone if no zone uses it
 * @param ifLost the worst result of losing it; null if no zone with another link uses it now
 */
@NullMarked
public record LinkStatus(
        Link link,
        List<ZoneLinkStatus> zones,
        QualityStatus quality,
        long sent,
        long received,
        long peakSent,
        long peakReceived,
        @Nullable LinkLoss ifLost) {

    /** A link's state over all of its zones. */
    public enum State {
        UP,
        DEGRADED,
        DOWN,
        /** Failed towards some zones, and working towards others. */
        PARTIAL,
        HOLD_DOWN,
        UNKNOWN
    }

    /** Zones that say nothing about the link do not count. */
    public State state() {
        if (any(LinkState.UP) || any(LinkState.DEGRADED)) {
            State working = any(LinkState.DEGRADED) ? State.DEGRADED : State.UP;
            return any(LinkState.DOWN) || any(LinkState.HOLD_DOWN) ? State.PARTIAL : working;
        }
        if (any(LinkState.DOWN)) {
            return State.DOWN;
        }
        return any(LinkState.HOLD_DOWN) ? State.HOLD_DOWN : State.UNKNOWN;
    }

    private boolean any(LinkState state) {
        return zones.stream().anyMatch(zone -> zone.state() == state);
    }

    /** The share of its last checks that were lost; NaN if none is measured. */
    double loss() {
        return answers() ? quality.loss() : Double.NaN;
    }

    /** The median round trip of its last checks; NaN if none is measured. */
    double delaySeconds() {
        return answers() ? quality.delaySeconds() : Double.NaN;
    }

    /** The figures of a silent link are those from before its outage. */
    private boolean answers() {
        return state() != State.DOWN && state() != State.UNKNOWN;
    }

    public boolean drained() {
        return zones.stream().anyMatch(ZoneLinkStatus::drained);
    }

    /** The warning of the 50 % rule; null while the remaining links could carry the load. */
    public @Nullable String warning() {
        return ifLost != null
                        && ifLost.overloads()
                        && (ifLost.bitsPerSecond() > 0 || link.config().bitsPerSecond() > 0)
                ? "if link " + link.name() + " fails, " + ifLost.describe()
                : null;
    }
}

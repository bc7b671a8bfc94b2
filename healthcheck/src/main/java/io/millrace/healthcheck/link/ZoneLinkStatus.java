package io.millrace.healthcheck.link;

import org.jspecify.annotations.NullMarked;

/**
 * The status of one link towards one zone.
 *
 * @param zone empty for a link that no zone uses; {@code pool} is then {@link LinkMonitor#poolOf}
 * @param level 0 for a primary link; backups follow in their order of preference
 * @param active whether it gets new connections
 * @param drilled whether a drill has taken it out; {@code state} is still the real one
 * @param cause why it is not UP; empty otherwise
 * @param holdDownNanos the rest of its hold-down; 0 for none
 * @param onBackup whether the zone has failed over to its backup links
 */
@NullMarked
public record ZoneLinkStatus(
        String link,
        String pool,
        String zone,
        int level,
        LinkState state,
        boolean active,
        boolean drained,
        boolean drilled,
        String cause,
        long holdDownNanos,
        boolean onBackup) {

    public boolean backup() {
        return level > 0;
    }

    public boolean degraded() {
        return state == LinkState.DEGRADED;
    }

    /** Whether it has failed and traffic has not yet returned. */
    public boolean failed() {
        return state == LinkState.DOWN || state == LinkState.HOLD_DOWN;
    }

    /** Whether it can take traffic now. */
    public boolean usable() {
        return !failed() && !drained && !drilled;
    }

    /** The subject of this link's events. */
    public String subject() {
        return subject(link, zone);
    }

    static String subject(String link, String zone) {
        return "link " + link + (zone.isEmpty() ? "" : " to zone " + zone);
    }
}

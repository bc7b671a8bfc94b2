package io.millrace.gtm.manager;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A change in the traffic manager, with its causes.
 *
 * @param group the address pool, the service, or "geoip"; empty for an override of an address in all pools
 * @param subject the address, the policy or the file; the same as {@code group} if the event is about all of it
 * @param before the previous state, in a word or two
 * @param causes the first cause first
 * @param drill the name of the drill without which it would not have happened
 */
@NullMarked
public record TrafficEvent(
        Kind kind,
        String group,
        String subject,
        String before,
        String after,
        List<String> causes,
        @Nullable String drill) {

    /** What changed. */
    public enum Kind {
        /** An address that was down or degraded is healthy. A first passing check is no event. */
        ADDRESS_UP,
        ADDRESS_DOWN,
        ADDRESS_DEGRADED,
        POOL_AVAILABLE,
        POOL_UNAVAILABLE,
        /** A policy switched to its backup pools. */
        FAILOVER,
        /** A policy switched to its default pools, other than by ALL_DOWN. */
        FAILBACK,
        /** None of the pools of a policy is available. */
        ALL_DOWN,
        /** A pool of a policy is available after ALL_DOWN. */
        RECOVERED,
        OVERRIDE_SET,
        /** An override was cleared or has expired. */
        OVERRIDE_ENDED,
        GEOIP_RELOADED,
        /** A GeoIP file changed and cannot be used. Its previous data stays in use. */
        GEOIP_FAILED,
        /** This process cannot run a health check of the address pool. */
        CHECK_BLOCKED,
        CHECK_RESUMED
    }

    public TrafficEvent {
        causes = List.copyOf(causes);
    }

    /** An event that no drill caused. */
    public TrafficEvent(Kind kind, String group, String subject, String before, String after, List<String> causes) {
        this(kind, group, subject, before, after, causes, null);
    }
}

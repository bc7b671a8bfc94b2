package io.millrace.healthcheck.event;

import java.time.Instant;
import java.util.List;

/**
 * One change in the health of a pool, with what caused it and how long it took.
 *
 * <p>Threading: immutable.
 *
 * @param sequence counts the transitions of this process from 1, without gaps
 * @param at for display only; nothing is computed from it
 * @param pool its name
 * @param subject which part of the pool: a member's name, {@code zone NAME}, {@code tier N}, or the pool's name
 * @param before the state before, in words; of a change of shares the percentages by tier: {@code 100/0}
 * @param after the state after, in the same words
 * @param causes the chain that led here, first cause first, at most {@link #MAX_CAUSES}
 * @param measured false as long as the movement of traffic is still being measured; the same sequence comes again then
 */
public record Transition(
        long sequence,
        Instant at,
        Kind kind,
        String pool,
        String subject,
        String before,
        String after,
        List<Cause> causes,
        Times times,
        boolean measured) {

    /** Enough for ten endpoints and what became of them; a zone of a thousand is not listed one by one. */
    public static final int MAX_CAUSES = 16;

    /** What changed. */
    public enum Kind {
        /** Probes pass. */
        ENDPOINT_UP(false),
        /** Probes fail. */
        ENDPOINT_DOWN(true),
        /** The endpoint asked for no new traffic. */
        ENDPOINT_DEGRADED(true),
        /** Live traffic spoke against an endpoint. */
        ENDPOINT_EJECTED(true),
        /** An ejection ended. */
        ENDPOINT_RETURNED(false),
        /** The operator changed an endpoint's state or weight. */
        ADMIN_CHANGED(false),
        /** The endpoints of a zone went bad together. */
        ZONE_MARKED(true),
        ZONE_CLEARED(false),
        /** Traffic left a tier because the tier became weaker. */
        FAILOVER(true),
        /** The first step of traffic back to a tier of higher priority. */
        FAILBACK_BEGUN(false),
        /** The last step. */
        FAILBACK_DONE(false),
        /** So few are available that all are used. */
        PANIC_ENTERED(true),
        PANIC_LEFT(false),
        /** Nobody is left to serve the pool. */
        POOL_EMPTY(true),
        POOL_BACK(false),
        /** A host name of an endpoint stopped resolving. */
        NAME_LOST(true),
        NAME_BACK(false),
        /** A GeoIP file of the traffic manager changed and cannot be read. */
        GEOIP_FAILED(true),
        GEOIP_RELOADED(false),
        /** The rest would not carry the peak demand after one loss. */
        CAPACITY_SHORT(true),
        CAPACITY_RESTORED(false),
        /** A link failed towards a zone. */
        LINK_DOWN(true),
        /** Its hold-down ended. */
        LINK_UP(false),
        /** A link's loss or delay is beyond its limit. */
        LINK_DEGRADED(true),
        LINK_RECOVERED(false),
        /** A zone moved to its backup links. */
        LINK_FAILOVER(true),
        LINK_FAILBACK(false),
        /** The remaining links could not carry the load if this one failed. */
        LINK_CAPACITY_LOW(true),
        LINK_CAPACITY_OK(false),
        /** Most source ports of a link are in use. */
        PORTS_LOW(true),
        PORTS_OK(false),
        /** This node has begun or ceased to hold a virtual address. */
        ADDRESS_GAINED(false),
        ADDRESS_LOST(false),
        DRILL_STARTED(false),
        DRILL_ENDED(false),
        /** A hold has begun, or continues although a timed drill would have been aborted. */
        DRILL_ALARM(true),
        /** This process cannot run a health check of the pool, so it would not notice a failure. */
        CHECK_BLOCKED(true),
        CHECK_RESUMED(false),
        /** Failures rose after a reload, and the previous configuration is active again. */
        RELOAD_REVERTED(true),
        /** It should be, but cannot be applied. */
        RELOAD_REVERT_FAILED(true),
        /** The operator returned to the previous configuration. */
        RELOAD_ROLLED_BACK(false),
        /** An admin call that waits has timed out, or cannot reach its goal. */
        WAIT_FAILED(false),
        /** An operator ended client connections. */
        CONNECTIONS_ENDED(false),
        /** A read-only token has asked the admin API for a change, a tap or the configuration. */
        READER_DENIED(false),
        /** An operator has counted the traffic of each client. */
        CLIENTS_COUNTED(false),
        /** A certificate cannot be obtained, or its renewal is overdue. */
        CERTIFICATE_FAILING(true),
        CERTIFICATE_RENEWED(false),
        /** The discovered endpoints of a pool may be out of date. */
        DISCOVERY_STALE(true),
        DISCOVERY_BACK(false),
        /** Clients have gone unserved for several seconds. */
        CLIENTS_UNSERVED(true),
        CLIENTS_SERVED(false),
        /** An operator has banned a client address. */
        CLIENT_BANNED(false),
        CLIENT_UNBANNED(false),
        /** A log cannot be written, or drops lines. */
        LOG_FAILING(true),
        LOG_RESTORED(false);

        private final boolean trouble;

        Kind(boolean trouble) {
            this.trouble = trouble;
        }

        /** Whether this is bad news; else it is good, or neither. */
        public boolean trouble() {
            return trouble;
        }

        /** Whether one line of it stands for many endpoints, so that a storm of endpoints must not hide it. */
        public boolean ofManyEndpoints() {
            return switch (this) {
                case ENDPOINT_UP,
                        ENDPOINT_DOWN,
                        ENDPOINT_DEGRADED,
                        ENDPOINT_EJECTED,
                        ENDPOINT_RETURNED,
                        ADMIN_CHANGED -> false;
                case ZONE_MARKED,
                        ZONE_CLEARED,
                        FAILOVER,
                        FAILBACK_BEGUN,
                        FAILBACK_DONE,
                        PANIC_ENTERED,
                        PANIC_LEFT,
                        POOL_EMPTY,
                        POOL_BACK,
                        NAME_LOST,
                        NAME_BACK,
                        CAPACITY_SHORT,
                        CAPACITY_RESTORED,
                        GEOIP_FAILED,
                        GEOIP_RELOADED,
                        LINK_DOWN,
                        LINK_UP,
                        LINK_DEGRADED,
                        LINK_RECOVERED,
                        LINK_FAILOVER,
                        LINK_FAILBACK,
                        LINK_CAPACITY_LOW,
                        LINK_CAPACITY_OK,
                        PORTS_LOW,
                        PORTS_OK,
                        ADDRESS_GAINED,
                        ADDRESS_LOST,
                        DRILL_STARTED,
                        DRILL_ENDED,
                        DRILL_ALARM,
                        CHECK_BLOCKED,
                        CHECK_RESUMED,
                        RELOAD_REVERTED,
                        RELOAD_REVERT_FAILED,
                        RELOAD_ROLLED_BACK,
                        WAIT_FAILED,
                        CONNECTIONS_ENDED,
                        READER_DENIED,
                        CLIENTS_COUNTED,
                        CERTIFICATE_FAILING,
                        CERTIFICATE_RENEWED,
                        DISCOVERY_STALE,
                        DISCOVERY_BACK,
                        CLIENTS_UNSERVED,
                        CLIENTS_SERVED,
                        CLIENT_BANNED,
                        CLIENT_UNBANNED,
                        LOG_FAILING,
                        LOG_RESTORED -> true;
            };
        }
    }

    public Transition {
        causes = List.copyOf(causes.size() > MAX_CAUSES ? causes.subList(0, MAX_CAUSES) : causes);
    }

    /** The name of the drill that caused it; null if there is none, or a real transition is among its causes too. */
    public String drill() {
        String drill = null;
        for (Cause cause : causes) {
            if (cause.drill() != null) {
                drill = cause.drill();
            } else if (cause.sequence() != Cause.NO_TRANSITION) {
                return null;
            }
        }
        return drill;
    }

    /** The same transition with the movement of traffic that was measured since. */
    public Transition completed(Times measuredTimes) {
        return new Transition(sequence, at, kind, pool, subject, before, after, causes, measuredTimes, true);
    }

    /** The same transition, which went on: further causes led to further shares. */
    public Transition continued(String laterAfter, List<Cause> laterCauses, Times laterTimes) {
        return new Transition(sequence, at, kind, pool, subject, before, laterAfter, laterCauses, laterTimes, measured);
    }
}

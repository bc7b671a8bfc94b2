package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.AdminState;
import java.time.Duration;
import java.time.Instant;

/**
 * A word of an operator at run time, which stands above the configuration until it ends: a state or a weight.
 *
 * <p>Threading: immutable.
 *
 * @param state null for a word on the weight
 * @param weight 0..256, of single members only; null for a word on the state
 * @param lasting null for as long as the program runs, or until somebody takes it back
 */
public record AdminOverride(Scope scope, AdminState state, Integer weight, Origin origin, Duration lasting) {

    /** The highest weight, as of a configuration. */
    public static final int MAX_WEIGHT = 256;

    /**
     * Who it is about: a member, a zone of a pool, or a zone wherever there is one of this name.
     *
     * @param pool null for all pools
     * @param zone null for a single member
     * @param member its name in the pool; null for a zone
     */
    public record Scope(String pool, String zone, String member) {

        public static Scope ofMember(String pool, String member) {
            return new Scope(pool, null, member);
        }

        public static Scope ofZone(String pool, String zone) {
            return new Scope(pool, zone, null);
        }

        public static Scope ofZoneInAllPools(String zone) {
            return new Scope(null, zone, null);
        }

        /** The same endpoint or zone in another pool. */
        public Scope inPool(String other) {
            return new Scope(other, zone, member);
        }

        /** What an override follows. Equal for the members ZONE/ADDRESS of one pool that differ only in the zone. */
        public Scope target() {
            return member == null ? this : ofMember(pool, member.substring(Math.max(0, member.indexOf('/'))));
        }
    }

    /**
     * Where a word came from, for those who ask later.
     *
     * @param by who said it
     * @param from the address it came from
     * @param reason in his words; empty for none
     */
    public record Origin(String by, String from, String reason, Instant at) {
        @Override
        public String toString() {
            return by + " from " + from + (reason.isEmpty() ? "" : ": " + reason);
        }
    }

    public AdminOverride {
        if ((state == null) == (weight == null)) {
            throw new IllegalArgumentException("state " + state + " and weight " + weight + " (expected: one of them)");
        }
        if (weight != null && (scope.member() == null || weight < 0 || weight > MAX_WEIGHT)) {
            throw new IllegalArgumentException(
                    "weight " + weight + " of " + scope + " (expected: 0.." + MAX_WEIGHT + ", of a member)");
        }
    }

    /** Whether it takes somebody out. */
    public boolean closes() {
        return state != null && state != AdminState.READY;
    }

    /** When it ends; null for never. For display only. */
    public Instant untilOrNull() {
        return lasting == null ? null : origin.at().plus(lasting);
    }
}

package io.millrace.gtm.answer;

import io.millrace.gtm.model.PoolAddress;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.healthcheck.Health;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether an address is answered, and why.
 *
 * @param override the one that applies to it, if any
 */
@NullMarked
public record AddressStatus(
        PoolAddress address,
        AddressHealth verdict,
        @Nullable TrafficOverride override) {

    /** From best to worst. When nothing is available, the best that remains is answered. */
    public enum State {
        /** Healthy, not checked yet, or forced online. */
        AVAILABLE,
        /** Its check asks for no new traffic. */
        DEGRADED,
        DOWN,
        /** Forced offline, or of weight 0. */
        OFFLINE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public State state() {
        if (override != null) {
            return override.setting() == TrafficOverride.Setting.ONLINE ? State.AVAILABLE : State.OFFLINE;
        }
        if (address.weight() == 0) {
            return State.OFFLINE;
        }
        return switch (verdict.health()) {
            case UP, UNKNOWN -> State.AVAILABLE;
            case DEGRADED -> State.DEGRADED;
            case DOWN -> State.DOWN;
        };
    }

    /** Whether it counts as available only because its first verdict is still to come. */
    boolean awaited() {
        return override == null && state() == State.AVAILABLE && verdict.equals(AddressHealth.AWAITED);
    }

    /** Whether another service has it, so that it is no last resort. */
    boolean foreign() {
        return verdict.wrongIdentity() && verdict.health() == Health.DOWN && state() != State.AVAILABLE;
    }

    /** Whether a drill marks it down. An override still wins. */
    public boolean drilled() {
        return verdict.drill() != null;
    }

    /** For example "192.0.2.1 is down: L4 refused". */
    public String describe() {
        String cause = override != null ? override.describe() : address.weight() == 0 ? "weight 0" : verdict.cause();
        return address.text() + " is " + state() + (cause.isEmpty() ? "" : ": " + cause);
    }
}

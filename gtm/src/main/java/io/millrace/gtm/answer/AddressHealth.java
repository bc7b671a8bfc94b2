package io.millrace.gtm.answer;

import io.millrace.healthcheck.Health;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The verdict on an address.
 *
 * @param cause why, in words, such as the result of the probe that decided; may be empty
 * @param drill the name of the drill that makes an address DOWN which really is not
 * @param wrongIdentity whether this node's check has found another service at the address
 */
@NullMarked
public record AddressHealth(
        Health health, String cause, @Nullable String drill, boolean wrongIdentity) {

    /** The address is new, and answers that would hold it wait for its first verdict. */
    public static final AddressHealth AWAITED = new AddressHealth(Health.UNKNOWN, "waiting for its first check");

    /** No check has decided yet. Such an address is answered. */
    public static final AddressHealth UNCHECKED = new AddressHealth(Health.UNKNOWN, "not checked yet");

    /** The pool has no health check. */
    public static final AddressHealth NO_CHECK = new AddressHealth(Health.UP, "no health check");

    public AddressHealth(Health health, String cause, @Nullable String drill) {
        this(health, cause, drill, false);
    }

    /** A real verdict. */
    public AddressHealth(Health health, String cause) {
        this(health, cause, null);
    }

    public AddressHealth withWrongIdentity(boolean wrong) {
        return wrong == wrongIdentity ? this : new AddressHealth(health, cause, drill, wrong);
    }
}

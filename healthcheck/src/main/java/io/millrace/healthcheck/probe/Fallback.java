package io.millrace.healthcheck.probe;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The address of the other family at which an endpoint is reached while its own accepts no connections.
 *
 * <p>Why only a name with one address of each family has it: DNS does not say which of several addresses are one server.
 * A guess would send one endpoint's traffic to another's server, which may be drained or a standby.
 *
 * @param checkedThere whether the last health check connected only to this address; null if the own cannot be silent
 */
@NullMarked
public record Fallback(InetAddress address, @Nullable AtomicBoolean checkedThere) {

    /** How long a connect is silent before the other address is tried beside it. Spec: RFC 8305, section 5. */
    public static final Duration DELAY = Duration.ofMillis(250);

    /** Returns {@code before} if it has this address, so that an unchanged name leaves its endpoint equal. */
    public static Fallback at(InetAddress address, @Nullable Fallback before) {
        return before != null && before.address.equals(address) ? before : new Fallback(address, new AtomicBoolean());
    }

    /** Whether the health check needs it. UDP traffic has no other sign that the endpoint's own address is silent. */
    public boolean isNeeded() {
        return checkedThere != null && checkedThere.get();
    }

    void onChecked(boolean there) {
        if (checkedThere != null) {
            checkedThere.set(there);
        }
    }
}

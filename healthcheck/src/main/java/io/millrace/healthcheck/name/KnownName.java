package io.millrace.healthcheck.name;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What is known of one host name.
 *
 * @param addresses in numerical order, at most {@link Names#MAX_ADDRESSES}; none while nobody has known any, or all are forgotten
 * @param trouble why the last question was not answered, with the addresses those of the last good answer; empty for none
 * @param troubleSinceNanos on the clock of {@link Names}, when the trouble began; 0 for none
 * @param fallback the address of the other family, if the name has exactly one of each; else null
 */
public record KnownName(
        List<InetAddress> addresses,
        String trouble,
        long troubleSinceNanos,
        @Nullable InetAddress fallback) {
    public KnownName {
        addresses = List.copyOf(addresses);
    }

    /** A name without a fallback address. */
    public KnownName(List<InetAddress> addresses, String trouble, long troubleSinceNanos) {
        this(addresses, trouble, troubleSinceNanos, null);
    }

    /** Whether it has no address, and its first lookup has not ended. */
    public boolean pending() {
        return addresses.isEmpty() && !lost();
    }

    /** Whether the last question was not answered. */
    public boolean lost() {
        return !trouble.isEmpty();
    }
}

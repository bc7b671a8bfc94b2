package io.millrace.healthcheck.name;

import java.net.InetAddress;
import java.util.List;

/**
 * What is known of one host name.
 *
 * @param addresses in numerical order, at most {@link Names#MAX_ADDRESSES}; none while nobody has known any, or all are forgotten
 * @param trouble why the last question was not answered, with the addresses those of the last good answer; empty for none
 * @param troubleSinceNanos on the clock of {@link Names}, when the trouble began; 0 for none
 * @param fallback the addresses of the family that is not preferred, in the same order and with the same limit
 */
public record KnownName(
        List<InetAddress> addresses, String trouble, long troubleSinceNanos, List<InetAddress> fallback) {
    public KnownName {
        addresses = List.copyOf(addresses);
        fallback = List.copyOf(fallback);
    }

    /** A name without fallback addresses. */
    public KnownName(List<InetAddress> addresses, String trouble, long troubleSinceNanos) {
        this(addresses, trouble, troubleSinceNanos, List.of());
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

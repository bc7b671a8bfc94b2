package io.millrace.gtm.manager;

import io.millrace.healthcheck.Health;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The check results and failback holds of a {@link TrafficManager}, for that of another process with the same monotonic clock. */
@NullMarked
public record SavedTraffic(List<OfAddress> addresses, List<OfPolicy> holds) {

    /** The node's own verdict on an address. {@code wrongIdentity} is that of {@code AddressHealth}. */
    public record OfAddress(String pool, String address, Health health, String cause, boolean wrongIdentity) {}

    /** A policy that is held on its backup pools. {@code sinceNanos} is the start of its hold-down; null if none runs. */
    public record OfPolicy(
            String service, String policy, @Nullable Long sinceNanos, long holdDownNanos) {}
}

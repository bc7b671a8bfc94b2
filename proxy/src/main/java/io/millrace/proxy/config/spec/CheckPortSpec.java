package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The endpoint key {@code check-port}. It has the effect of {@code health-check.port} for one endpoint, including the
 * effect on what a check inherits from its pool.
 */
@NullMarked
final class CheckPortSpec {

    static final Key<Integer> CHECK_PORT = Key.optional(
            "check-port",
            Scalars.whole(1, 65_535),
            "health-check.port, or the endpoint's own",
            "Port for the health check of this endpoint");

    private CheckPortSpec() {}

    /** The pool's health check with the port of an endpoint that sets {@code check-port}. */
    static Values applyTo(Values healthCheck, Values endpoint) {
        boolean ownPort =
                endpoint.of(CHECK_PORT) == endpoint.of(PoolSpec.ADDRESS).getPort();
        return ownPort
                ? healthCheck.without(HealthCheckSpec.PORT)
                : healthCheck.with(HealthCheckSpec.PORT, endpoint.located(CHECK_PORT));
    }

    /** Refuses {@code check-port} where no check would use it. */
    static void check(Values pool, List<Located<Values>> endpoints, Reading reading) {
        Values healthCheck = pool.of(PoolSpec.HEALTH_CHECK);
        for (Located<Integer> port : CrossChecks.said(endpoints, CHECK_PORT)) {
            if (!pool.says(PoolSpec.HEALTH_CHECK)) {
                reading.refuse(
                        port.spot(),
                        "check-port without health-check (expected: a health-check in this pool, or the key left out)");
            } else if (healthCheck != null && healthCheck.of(ProbeSpec.TYPE) == CheckType.ICMP) {
                reading.refuse(
                        port.spot(), "check-port with an icmp check (expected: another type, or the key left out)");
            }
        }
    }
}

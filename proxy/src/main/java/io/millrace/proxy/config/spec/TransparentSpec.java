package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Localhost;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** The pool key {@code transparent}. */
@NullMarked
final class TransparentSpec {

    static final Key<Boolean> TRANSPARENT = Key.withDefault(
            "transparent",
            Scalars.bool(),
            "false",
            "Connect to endpoints from the client's IP address. Needs CAP_NET_RAW, and replies routed through this node");

    private TransparentSpec() {}

    /** Refuses what would need another source address, or has none. */
    static void check(Values pool, Reading reading) {
        if (!Boolean.TRUE.equals(pool.of(TRANSPARENT))) {
            return;
        }
        var zones = CrossChecks.present(PoolSpec.zones(pool));
        if (zones.stream().anyMatch(zone -> ViaSpec.of(pool, zone.value()) != null)) {
            reading.refuse(
                    pool.located(TRANSPARENT).spot(),
                    "transparent beside via (expected: one of them, because a link chooses the source address)");
        }
        for (Located<Values> zone : zones) {
            var endpoints = CrossChecks.present(zone.value().items(PoolSpec.ENDPOINTS));
            for (Located<InetSocketAddress> endpoint : CrossChecks.said(endpoints, PoolSpec.ADDRESS)) {
                if (UnixAddress.isUnix(endpoint.value())) {
                    reading.refuse(endpoint.spot(), "Unix socket in a transparent pool (expected: an IP address)");
                } else if (Localhost.isAt(endpoint.value())) {
                    reading.refuse(endpoint.spot(), "localhost in a transparent pool (expected: 127.0.0.1 or [::1])");
                }
            }
        }
    }
}

package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.Localhost;
import java.net.InetSocketAddress;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One endpoint as its source reports it.
 *
 * @param address unresolved for a host name
 * @param hostName for TLS and health checks; null for a plain address
 * @param weight up to 65,535; a set is scaled to the range of a pool
 * @param tier of its zone, unless the pool sets one
 * @param fallback the address of its host name in the other family. It is not stored
 */
@NullMarked
record Instance(
        InetSocketAddress address,
        @Nullable String hostName,
        int weight,
        String zone,
        int tier,
        State state,
        @Nullable Fallback fallback) {
    private static final int MAX_ZONE_LENGTH = 64;
    private static final ScalarType<InetSocketAddress> ADDRESS = Addresses.endpoint();
    private static final Pattern NOT_IN_ZONE_NAME = Pattern.compile("^[^A-Za-z0-9]|[^A-Za-z0-9._-]");

    /** Of two reports of one address, the earlier constant wins. */
    enum State {
        READY(AdminState.READY),
        /** An operator has taken it out of service. */
        DRAINING(AdminState.DRAINING),
        MAINTENANCE(AdminState.MAINTENANCE),
        /** It is shutting down, and still serves its clients. */
        TERMINATING(AdminState.DRAINING),
        /** It fails the registry's own checks. */
        FAILING(AdminState.READY),
        /** It is shutting down, and no longer serves. Only a report has this state, never a pool's set. */
        STOPPED(AdminState.MAINTENANCE);

        private final AdminState admin;

        State(AdminState admin) {
            this.admin = admin;
        }

        AdminState admin() {
            return admin;
        }

        boolean shuttingDown() {
            return this == TERMINATING || this == STOPPED;
        }

        /** Whether a set that has only such endpoints counts as empty. */
        boolean gone() {
            return this == TERMINATING || this == FAILING;
        }
    }

    Instance(InetSocketAddress address, @Nullable String hostName, int weight, String zone, int tier, State state) {
        this(address, hostName, weight, zone, tier, state, Localhost.fallbackOf(address));
    }

    /** An endpoint of a primary zone. A character that zone names cannot have becomes an x. */
    static Instance of(InetSocketAddress address, int weight, String zone, State state) {
        String name = NOT_IN_ZONE_NAME
                .matcher(zone.substring(0, Math.min(zone.length(), MAX_ZONE_LENGTH)))
                .replaceAll("x");
        return new Instance(
                address,
                address.isUnresolved() ? address.getHostString() : null,
                weight,
                // Thousands of instances have a few zones, by which each change groups them.
                name.isEmpty() ? PoolSpec.DEFAULT_ZONE : name.intern(),
                0,
                state);
    }

    /** Null unless {@code host} is the address or name of one machine, and the port is 1..65535. */
    static @Nullable InetSocketAddress address(String host, int port) {
        return address((host.contains(":") ? "[" + host + "]" : host) + ":" + port);
    }

    static @Nullable InetSocketAddress address(String hostAndPort) {
        try {
            return ADDRESS.parse().value(hostAndPort);
        } catch (Refused invalid) {
            return null;
        }
    }

    Instance withTier(int other) {
        return new Instance(address, hostName, weight, zone, other, state, fallback);
    }

    Instance withWeight(int other) {
        return new Instance(address, hostName, other, zone, tier, state, fallback);
    }

    /** In the form that {@link #address(String)} reads. */
    static String text(InetSocketAddress address) {
        return address.isUnresolved() || Localhost.isAt(address)
                ? address.getHostString() + ":" + address.getPort()
                : IpLiteral.textWithPort(address);
    }
}

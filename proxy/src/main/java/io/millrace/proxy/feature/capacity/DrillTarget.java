package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.value.EndpointAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One entry of a drill plan's {@code fail} list. Its {@code toString} names it for operators. */
@NullMarked
public sealed interface DrillTarget {

    /** Whether this target includes an endpoint of a pool. */
    default boolean covers(String ofPool, String inZone, EndpointConfig endpoint) {
        return false;
    }

    /** A zone of one pool, or of all pools if {@code pool} is null. */
    record Zone(@Nullable String pool, String zone) implements DrillTarget {
        @Override
        public boolean covers(String ofPool, String inZone, EndpointConfig endpoint) {
            return zone.equals(inZone) && (pool == null || pool.equals(ofPool));
        }

        @Override
        public String toString() {
            return "zone " + zone + (pool == null ? "" : " of pool " + pool);
        }
    }

    /** An endpoint. An unresolved address stands for all endpoints of that host name and port. */
    record Endpoint(String pool, InetSocketAddress address) implements DrillTarget {
        @Override
        public boolean covers(String ofPool, String inZone, EndpointConfig endpoint) {
            if (!pool.equals(ofPool) || address.getPort() != endpoint.address().getPort()) {
                return false;
            }
            return address.isUnresolved()
                    ? EndpointConfig.withoutFinalDot(address.getHostString()).equals(endpoint.serverName())
                    : address.equals(endpoint.address());
        }

        @Override
        public String toString() {
            return "endpoint " + text(address) + " of pool " + pool;
        }

        public static String text(InetSocketAddress address) {
            return EndpointAddress.text(address);
        }
    }

    /** An address pool of the traffic manager. */
    record AddressPool(String name) implements DrillTarget {
        @Override
        public String toString() {
            return "address pool " + name;
        }
    }

    /** An egress link. */
    record Link(String name) implements DrillTarget {
        @Override
        public String toString() {
            return "link " + name;
        }
    }

    /** A node of the cluster. It reports unready, and still serves what reaches it. */
    record Node(String name) implements DrillTarget {
        @Override
        public String toString() {
            return "node " + name;
        }
    }
}

package io.millrace.proxy.feature.forwarding;

import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** What the kernel has counted in one interval. Bytes include the IP and transport headers. */
@NullMarked
record Counts(Map<InetSocketAddress, Traffic> endpoints, long denied, long unavailable) {
    /**
     * The traffic of one endpoint.
     *
     * @param connected handshakes that the endpoint has responded to, and all UDP flows
     * @param bytesOut to clients; always 0 with {@code direct}
     */
    record Traffic(long started, long connected, long bytesIn, long bytesOut) {}
}

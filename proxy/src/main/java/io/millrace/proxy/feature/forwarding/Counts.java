package io.millrace.proxy.feature.forwarding;

import java.net.InetSocketAddress;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** What the kernel has counted in one interval. Bytes include the IP and transport headers. */
@NullMarked
record Counts(Map<InetSocketAddress, Traffic> endpoints, long denied, long unavailable) {
    /** {@code bytesOut} goes to clients, and stays 0 with {@code direct}. */
    record Traffic(long connections, long bytesIn, long bytesOut) {}
}

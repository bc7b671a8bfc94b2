package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.backend.balance.HashKey;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/**
 * A client of a service. An IPv4 address fills the upper half of {@code high}. A session has port 0.
 * Comparable, so that a hash map stays fast when clients choose colliding addresses.
 */
@NullMarked
record FlowKey(long high, long low, int port) implements Comparable<FlowKey> {
    private static final Comparator<FlowKey> ORDER = Comparator.comparingLong(FlowKey::high)
            .thenComparingLong(FlowKey::low)
            .thenComparingInt(FlowKey::port);

    static FlowKey of(byte[] address, int port) {
        ByteBuffer bytes = ByteBuffer.wrap(Arrays.copyOf(address, 16));
        return new FlowKey(bytes.getLong(), bytes.getLong(), port);
    }

    byte[] address(boolean ipv4) {
        return Arrays.copyOf(ByteBuffer.allocate(16).putLong(high).putLong(low).array(), ipv4 ? 4 : 16);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(HashKey.ofIpv6(HashKey.ofIpv6(high + port) + low));
    }

    @Override
    public int compareTo(FlowKey other) {
        return ORDER.compare(this, other);
    }
}

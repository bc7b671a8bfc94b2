package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.sessionsync.key.KeyKind;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;

/**
 * A client by its address: IPv4 as a whole, IPv6 by its first 64 bits.
 *
 * <p>Why 64 bits: that is one network of one site, in which a machine takes another address every day, and several at a time (RFC
 * 8981). By the whole address it would be somebody else each time.
 *
 * <p>Threading: immutable. Comparable, so that a map stays quick where clients chose networks whose hashes are the same.
 *
 * @param kind {@link KeyKind#IPV4} or {@link KeyKind#IPV6_PREFIX}
 * @param number as the kind has it
 */
public record SourceKey(KeyKind kind, long number) implements Comparable<SourceKey> {

    public static SourceKey of(InetAddress address) {
        ByteBuffer bytes = ByteBuffer.wrap(address.getAddress());
        return address instanceof Inet4Address ? ipv4(bytes.getInt()) : ipv6(bytes.getLong());
    }

    /** The client whose address has these 32 bits. */
    public static SourceKey ipv4(int address) {
        return new SourceKey(KeyKind.IPV4, address & 0xffff_ffffL);
    }

    /** The clients whose addresses begin with these 64 bits. */
    public static SourceKey ipv6(long network) {
        return new SourceKey(KeyKind.IPV6_PREFIX, network);
    }

    /** By which a pool that hashes chooses. */
    public long hash() {
        return kind == KeyKind.IPV4 ? HashKey.ofIpv4((int) number) : HashKey.ofIpv6(number);
    }

    @Override
    public int compareTo(SourceKey other) {
        int byNumber = Long.compare(number, other.number);
        return byNumber != 0 ? byNumber : kind.compareTo(other.kind);
    }
}

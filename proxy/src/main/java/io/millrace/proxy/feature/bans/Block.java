package io.millrace.proxy.feature.bans;

import io.millrace.proxy.backend.balance.HashKey;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link Cidr} in a form that is small and quick to hash. An IPv4 address fills the upper half of {@code high}.
 * Comparable, so that a hash map stays fast when clients choose colliding addresses.
 */
@NullMarked
public record Block(boolean ipv4, long high, long low, int prefixBits) implements Comparable<Block> {

    private static final Comparator<Block> ORDER = Comparator.comparing(Block::ipv4)
            .thenComparingLong(Block::high)
            .thenComparingLong(Block::low)
            .thenComparingInt(Block::prefixBits);

    /** The block of one address of 4 or 16 bytes. */
    public static Block of(byte[] address) {
        ByteBuffer bytes = ByteBuffer.wrap(address);
        return address.length == Integer.BYTES
                ? new Block(true, (long) bytes.getInt() << Integer.SIZE, 0, Integer.SIZE)
                : new Block(false, bytes.getLong(), bytes.getLong(), 2 * Long.SIZE);
    }

    static Block of(InetAddress address) {
        return of(address.getAddress());
    }

    static Block of(Cidr block) {
        return of(block.network()).widenedTo(block.prefixBits());
    }

    /** Errors: as {@link Cidr#parse}. */
    static Block parse(String text) {
        return of(Cidr.parse(text));
    }

    /** The block with this shorter prefix that holds this one. */
    public Block widenedTo(int bits) {
        return new Block(ipv4, high & mask(bits), low & mask(bits - Long.SIZE), bits);
    }

    private static long mask(int bits) {
        return bits <= 0 ? 0 : -1L << Math.max(0, Long.SIZE - bits);
    }

    boolean isAddress() {
        return prefixBits == (ipv4 ? Integer.SIZE : 2 * Long.SIZE);
    }

    /** Whether one of the two holds the other. */
    boolean overlaps(Block other) {
        int bits = Math.min(prefixBits, other.prefixBits);
        return widenedTo(bits).equals(other.widenedTo(bits));
    }

    /** Its first address, as 4 or 16 bytes. */
    public byte[] network() {
        return Arrays.copyOf(ByteBuffer.allocate(16).putLong(high).putLong(low).array(), ipv4 ? 4 : 16);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(HashKey.ofIpv6(HashKey.ofIpv6(high + prefixBits) + low));
    }

    @Override
    public int compareTo(Block other) {
        return ORDER.compare(this, other);
    }

    /** A single address has no prefix length. This is the subject of its record, so it must not change. */
    @Override
    public String toString() {
        return ClientAddress.text(IpLiteral.ofBytes(network())) + (isAddress() ? "" : "/" + prefixBits);
    }
}

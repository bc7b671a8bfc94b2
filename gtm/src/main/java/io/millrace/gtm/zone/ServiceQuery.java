package io.millrace.gtm.zone;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ServiceResolver} is asked. The source is the EDNS Client Subnet if the query has one with a prefix
 * longer than 0, else the resolver's address. One thread owns and reuses an instance.
 */
@NullMarked
public final class ServiceQuery {

    /** The query type. {@code OTHER} is answered only by a CNAME. */
    public enum Type {
        A,
        AAAA,
        OTHER
    }

    private Type type = Type.A;
    private boolean ipv6;
    private long high;
    private long low;
    private long random;
    private @Nullable ServiceQuery resolver;

    /** A query for callers outside the server, which may allocate. */
    public static ServiceQuery of(Type type, InetAddress source, long random) {
        byte[] bytes = source.getAddress();
        ByteBuffer bits = ByteBuffer.wrap(Arrays.copyOf(bytes, 16));
        return new ServiceQuery().set(type, bytes.length == 16, bits.getLong(0), bits.getLong(8), random);
    }

    public ServiceQuery set(Type type, boolean ipv6, long high, long low, long random) {
        this.type = type;
        this.ipv6 = ipv6;
        this.high = high;
        this.low = low;
        this.random = random;
        this.resolver = null;
        return this;
    }

    /** Marks the source as a client subnet. {@code resolver} is the same query with the resolver as its source. */
    public ServiceQuery viaResolver(ServiceQuery resolver) {
        this.resolver = resolver;
        return this;
    }

    /** The query with the resolver as its source; null unless the source of this one is a client subnet. */
    public @Nullable ServiceQuery resolver() {
        return resolver;
    }

    public Type type() {
        return type;
    }

    /** Whether the source is an IPv6 address. An IPv4 resolver is IPv4 on a dual-stack socket too. */
    public boolean ipv6() {
        return ipv6;
    }

    /** The first 64 bits of the source. An IPv4 address fills the upper 32. */
    public long high() {
        return high;
    }

    /** The last 64 bits of an IPv6 source; 0 for IPv4. */
    public long low() {
        return low;
    }

    /** 64 pseudo-random bits, new for each query. */
    public long random() {
        return random;
    }
}

package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/**
 * What tells one flow from another: address and port of the client, and address and port that it spoke to.
 *
 * <p>Threading: immutable.
 *
 * <p>Why the hash takes a seed: clients choose their addresses and ports, and could choose such that all fall into one place of a table.
 */
public final class FlowKey {

    private static final long MAPPED_IPV4 = 0xffff_0000_0000L;

    private final long clientHigh;
    private final long clientLow;
    private final long localHigh;
    private final long localLow;
    private final int ports;
    private final int hash;
    private final boolean ipv4;

    /** Null unless the client has a flow for each endpoint, as with {@code requests}. */
    private final Endpoint endpoint;

    private final FlowKey withoutEndpoint;

    /** @param seed of the hash; keys of one table have the same */
    public FlowKey(InetSocketAddress client, InetSocketAddress local, long seed) {
        byte[] from = client.getAddress().getAddress();
        byte[] to = local.getAddress().getAddress();
        clientHigh = high(from);
        clientLow = low(from);
        localHigh = high(to);
        localLow = low(to);
        ports = client.getPort() << 16 | local.getPort();
        ipv4 = from.length == 4;
        hash = hash(seed);
        endpoint = null;
        withoutEndpoint = this;
    }

    /** The key of the flow between the client of {@code key} and one of several endpoints. */
    FlowKey(FlowKey key, Endpoint endpoint) {
        clientHigh = key.clientHigh;
        clientLow = key.clientLow;
        localHigh = key.localHigh;
        localLow = key.localLow;
        ports = key.ports;
        ipv4 = key.ipv4;
        hash = key.hash ^ endpoint.hashCode();
        this.endpoint = endpoint;
        withoutEndpoint = key;
    }

    FlowKey withoutEndpoint() {
        return withoutEndpoint;
    }

    private static long high(byte[] address) {
        return address.length == 4 ? 0 : ByteBuffer.wrap(address).getLong(0);
    }

    private static long low(byte[] address) {
        ByteBuffer bytes = ByteBuffer.wrap(address);
        return address.length == 4 ? MAPPED_IPV4 | bytes.getInt(0) & 0xffff_ffffL : bytes.getLong(8);
    }

    private int hash(long seed) {
        long mixed = mix(seed ^ clientHigh);
        mixed = mix(mixed ^ clientLow);
        mixed = mix(mixed ^ localHigh);
        mixed = mix(mixed ^ localLow);
        return (int) (mix(mixed ^ ports) >>> 32);
    }

    /** A bijection in which each bit of the input decides about half the bits of the output. */
    private static long mix(long value) {
        long mixed = (value ^ value >>> 32) * 0xd6e8feb86659fd93L;
        mixed = (mixed ^ mixed >>> 32) * 0xd6e8feb86659fd93L;
        return mixed ^ mixed >>> 32;
    }

    /** Address and port of the client, the same on every node. */
    byte[] client() {
        return client(clientHigh, clientLow, ports >>> 16);
    }

    /** As {@link #client}, of a client that has no flow here. */
    public static byte[] clientOf(InetSocketAddress client) {
        byte[] address = client.getAddress().getAddress();
        return client(high(address), low(address), client.getPort());
    }

    private static byte[] client(long high, long low, int port) {
        return ByteBuffer.allocate(2 * Long.BYTES + Short.BYTES)
                .putLong(high)
                .putLong(low)
                .putShort((short) port)
                .array();
    }

    /** The client without its port. */
    SourceKey source() {
        return ipv4 ? SourceKey.ipv4((int) clientLow) : SourceKey.ipv6(clientHigh);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof FlowKey key
                && clientHigh == key.clientHigh
                && clientLow == key.clientLow
                && localHigh == key.localHigh
                && localLow == key.localLow
                && ports == key.ports
                && endpoint == key.endpoint;
    }
}

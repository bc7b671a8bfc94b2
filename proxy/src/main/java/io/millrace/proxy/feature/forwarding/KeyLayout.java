package io.millrace.proxy.feature.forwarding;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * How a {@link FlowKey} is stored in a set. Each part of an nftables key is padded to four bytes.
 *
 * <p>The {@code direct} keys are raw header fields, because nft lets only those match the header inside an ICMP error.
 * They are split so that nft does not list them as typed fields, which it could not load again. nft 1.0.6 aborts on a
 * dynamic map with a key above 16 bytes, so that of IPv6 omits the upper half of the interface identifier.
 */
@NullMarked
enum KeyLayout {
    NAT_IPV4("ip saddr . th sport", 0, 4, 16, 2),
    NAT_IPV6("ip6 saddr . th sport", 0, 16, 16, 2),
    DIRECT_IPV4("@nh,96,16 . @nh,112,16 . @th,0,8 . @th,8,8", 0, 2, 2, 2, 16, 1, 17, 1),
    DIRECT_IPV6("@nh,64,64 . @nh,160,32 . @nh,320,16", 0, 8, 12, 4, 16, 2),
    SOURCE_IPV4("ip saddr", 0, 4),
    SOURCE_IPV6("ip6 saddr & ffff:ffff:ffff:ffff::", 0, 16);

    /** Reads the key from a client's packet. */
    final String expression;

    /** The offset and length of each part, in 16 bytes of address followed by the port. */
    @SuppressWarnings("ImmutableEnumChecker")
    private final int[] parts;

    KeyLayout(String expression, int... parts) {
        this.expression = expression;
        this.parts = parts;
    }

    static KeyLayout ofFlows(Service service) {
        if (service.mode() == Mode.NAT) {
            return service.ipv4() ? NAT_IPV4 : NAT_IPV6;
        }
        return service.ipv4() ? DIRECT_IPV4 : DIRECT_IPV6;
    }

    static KeyLayout ofSessions(Service service) {
        return service.ipv4() ? SOURCE_IPV4 : SOURCE_IPV6;
    }

    List<NftTable.Element> elements(Collection<FlowKey> keys, long millis) {
        return keys.stream()
                .map(key -> new NftTable.Element(encode(key), millis))
                .toList();
    }

    byte[] encode(FlowKey key) {
        byte[] whole = ByteBuffer.allocate(18)
                .putLong(key.high())
                .putLong(key.low())
                .putChar((char) key.port())
                .array();
        byte[] stored = new byte[20];
        int at = 0;
        for (int i = 0; i < parts.length; i += 2) {
            System.arraycopy(whole, parts[i], stored, at, parts[i + 1]);
            at += Math.max(4, parts[i + 1]);
        }
        return Arrays.copyOf(stored, at);
    }

    FlowKey decode(byte[] stored) {
        ByteBuffer whole = ByteBuffer.allocate(18);
        int at = 0;
        for (int i = 0; i < parts.length; i += 2) {
            whole.put(parts[i], stored, at, parts[i + 1]);
            at += Math.max(4, parts[i + 1]);
        }
        return new FlowKey(whole.getLong(), whole.getLong(), whole.getChar());
    }
}

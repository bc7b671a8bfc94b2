package io.millrace.sessionsync.gossip;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.gossip.GossipFrame.Hello;
import io.millrace.sessionsync.gossip.GossipFrame.Relay;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of gossip. Sizes are in bytes, and numbers are big-endian.
 *
 * <pre>
 *   hello          'G'  1  digest 8  count 1  advertisement*
 *   advertisement  length 1  name  incarnation 8  length 1  IP address  port 2  sequence 8  joining 1
 *                  count 1  {node 8, state 1}*
 *   relay          'G'  2  lane 1  count 1  {node 8}*  replication frame
 * </pre>
 *
 * <p>Bytes after the end of a hello are ignored, so a later version can add to it.
 */
@NullMarked
final class GossipCodec {

    /** The most nodes that a count can express. */
    static final int MAX_NODES = 255;

    private static final byte MAGIC = 'G';
    static final byte HELLO = 1;
    private static final byte RELAY = 2;

    /** An advertisement with the longest name and address, and without links. */
    private static final int MAX_FIXED_BYTES = 1 + 255 + 8 + 1 + 16 + 2 + 8 + 1 + 1;

    private static final List<Lane> LANES = List.of(Lane.values());
    private static final List<LinkState> STATES = List.of(LinkState.values());

    private GossipCodec() {}

    /** Whether a frame is for the router. Replication frames begin with another byte. */
    static boolean isGossip(byte firstByte) {
        return firstByte == MAGIC;
    }

    static byte[] encode(Hello hello) {
        int capacity = 11;
        for (Advertisement each : hello.advertisements()) {
            capacity += MAX_FIXED_BYTES + 9 * each.links().size();
        }
        ByteBuffer out = ByteBuffer.allocate(capacity).put(MAGIC).put(HELLO).putLong(hello.digest());
        out.put((byte) hello.advertisements().size());
        hello.advertisements().forEach(each -> put(out, each));
        byte[] frame = new byte[out.position()];
        out.get(0, frame);
        return frame;
    }

    static byte[] encode(Relay relay) {
        List<Long> path = relay.path();
        ByteBuffer out =
                ByteBuffer.allocate(4 + 8 * path.size() + relay.payload().remaining());
        out.put(MAGIC).put(RELAY).put((byte) LANES.indexOf(relay.lane())).put((byte) path.size());
        path.forEach(out::putLong);
        return out.put(relay.payload().duplicate()).array();
    }

    private static void put(ByteBuffer out, Advertisement advertisement) {
        byte[] name = advertisement.member().name().getBytes(UTF_8);
        byte[] ip = advertisement.address().getAddress().getAddress();
        out.put((byte) name.length).put(name).putLong(advertisement.member().incarnation());
        out.put((byte) ip.length).put(ip).putChar((char) advertisement.address().getPort());
        out.putLong(advertisement.sequence()).put((byte) (advertisement.joining() ? 1 : 0));
        out.put((byte) advertisement.links().size());
        advertisement.links().forEach((node, state) -> out.putLong(node).put((byte) STATES.indexOf(state)));
    }

    /** Returns null for a frame that is malformed or of an unknown type. A relay's payload shares {@code bytes}. */
    static @Nullable GossipFrame decode(byte[] bytes, int offset, int length) {
        ByteBuffer in = ByteBuffer.wrap(bytes, offset, length);
        try {
            if (in.get() != MAGIC) {
                return null;
            }
            return switch (in.get()) {
                case HELLO -> hello(in);
                case RELAY -> relay(in);
                default -> null;
            };
        } catch (BufferUnderflowException | IndexOutOfBoundsException | UnknownHostException malformed) {
            return null;
        }
    }

    private static @Nullable Hello hello(ByteBuffer in) throws UnknownHostException {
        long digest = in.getLong();
        List<Advertisement> advertisements = new ArrayList<>();
        for (int left = unsigned(in); left > 0; left--) {
            byte[] name = sized(in);
            Member member = new Member(new String(name, UTF_8), in.getLong());
            // Invalid UTF-8 would grow when it is encoded again.
            if (name.length == 0 || member.name().getBytes(UTF_8).length != name.length) {
                return null;
            }
            InetSocketAddress address = new InetSocketAddress(InetAddress.getByAddress(sized(in)), in.getChar());
            advertisements.add(new Advertisement(member, address, in.getLong(), in.get() != 0, links(in)));
        }
        return new Hello(digest, advertisements);
    }

    private static Map<Long, LinkState> links(ByteBuffer in) {
        Map<Long, LinkState> links = new LinkedHashMap<>();
        for (int left = unsigned(in); left > 0; left--) {
            links.put(in.getLong(), STATES.get(unsigned(in)));
        }
        return links;
    }

    private static Relay relay(ByteBuffer in) {
        Lane lane = LANES.get(unsigned(in));
        List<Long> path = new ArrayList<>();
        for (int left = unsigned(in); left > 0; left--) {
            path.add(in.getLong());
        }
        return new Relay(lane, path, in);
    }

    private static byte[] sized(ByteBuffer in) {
        byte[] bytes = new byte[unsigned(in)];
        in.get(bytes);
        return bytes;
    }

    private static int unsigned(ByteBuffer in) {
        return Byte.toUnsignedInt(in.get());
    }
}

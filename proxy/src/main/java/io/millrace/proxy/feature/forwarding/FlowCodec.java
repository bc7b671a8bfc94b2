package io.millrace.proxy.feature.forwarding;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The messages that copy flows, version 1. A node ignores any other version. Sizes are in bytes.
 *
 * <pre>
 *   report    version 1  position*
 *   request   version 1  type 1 (0)  position  reader 8
 *   response  version 1  type 1 (1)  position  reader 8  end 8  record*
 *   position  log 8  epoch 8  index 8
 *   record    client 4|16  port 2  version 8  carrier 4  age in ms 4  ended 1  [endpoint 4|16  port 2  source port 2]
 * </pre>
 */
@NullMarked
final class FlowCodec {
    static final int MAX_RECORDS = 1_000;

    private static final byte VERSION = 1;
    private static final int POSITION_BYTES = 24;
    private static final int MAX_RECORD_BYTES = 55;

    /** {@link FlowRecord#afterFin}, in the byte {@code ended}. Readers of version 1 ignore unknown bits. */
    private static final int AFTER_FIN = 4;

    /** A place in a log. The epoch is a random number that changes when the log starts again. */
    record Position(long log, long epoch, long index) {}

    /**
     * A request for the records after a position, or with a page the response.
     *
     * @param reader the epoch of the requester's own log
     */
    record Message(Position after, long reader, FlowLog.@Nullable Page page) {}

    private FlowCodec() {}

    static byte[] encodeHeads(List<Position> heads) {
        ByteBuffer out = ByteBuffer.allocate(1 + POSITION_BYTES * heads.size()).put(VERSION);
        heads.forEach(head -> write(out, head));
        return out.array();
    }

    static List<Position> decodeHeads(ByteBuffer report) {
        ByteBuffer in = report.duplicate();
        List<Position> heads = new ArrayList<>();
        if (in.hasRemaining() && in.get() == VERSION) {
            while (in.remaining() >= POSITION_BYTES) {
                heads.add(position(in));
            }
        }
        return heads;
    }

    static byte[] encode(Message message, Service service, long nowMillis) {
        FlowLog.Page page = message.page();
        ByteBuffer out = ByteBuffer.allocate(
                64 + (page == null ? 0 : MAX_RECORD_BYTES * page.records().size()));
        write(out.put(VERSION).put((byte) (page == null ? 0 : 1)), message.after());
        out.putLong(message.reader());
        if (page != null) {
            out.putLong(page.end());
            for (FlowRecord record : page.records()) {
                Flow flow = record.flow();
                out.put(flow.key().address(service.ipv4()))
                        .putChar((char) flow.key().port());
                out.putLong(record.version()).putInt(record.carrier());
                out.putInt((int) Math.max(0, nowMillis - record.seenMillis()));
                out.put((byte) (flow.ended() | (record.afterFin() ? AFTER_FIN : 0)));
                if (!flow.isClosed()) {
                    out.put(flow.endpoint().getAddress().getAddress());
                    out.putChar((char) flow.endpoint().getPort()).putChar((char) flow.sourcePort());
                }
            }
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Returns null for a message that is malformed, of another version, or about a log that has no service here. */
    static @Nullable Message decode(byte[] bytes, Function<Long, @Nullable Service> services, long nowMillis) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            int type = in.get() == VERSION ? in.get() : -1;
            Position after = position(in);
            long reader = in.getLong();
            Service service = services.apply(after.log());
            if (service == null || type < 0 || type > 1) {
                return null;
            }
            return new Message(after, reader, type == 0 ? null : page(in, service, nowMillis));
        } catch (BufferUnderflowException truncated) {
            return null;
        }
    }

    private static FlowLog.Page page(ByteBuffer in, Service service, long nowMillis) {
        long end = in.getLong();
        List<FlowRecord> records = new ArrayList<>();
        while (in.hasRemaining()) {
            FlowKey key = FlowKey.of(address(in, service), in.getChar());
            long version = in.getLong();
            int carrier = in.getInt();
            long seenMillis = nowMillis - Integer.toUnsignedLong(in.getInt());
            int flags = in.get();
            int ended = flags & Flow.CLOSED;
            Flow flow = ended == Flow.CLOSED
                    ? Flow.closed(key)
                    : new Flow(key, Flow.endpoint(address(in, service), in.getChar()), in.getChar(), ended);
            if (flow.isClosed() || service.reaches(flow.endpoint())) {
                records.add(new FlowRecord(flow, version, carrier, seenMillis, (flags & AFTER_FIN) != 0));
            }
        }
        return new FlowLog.Page(records, end);
    }

    private static byte[] address(ByteBuffer in, Service service) {
        byte[] address = new byte[service.ipv4() ? 4 : 16];
        in.get(address);
        return address;
    }

    private static void write(ByteBuffer out, Position position) {
        out.putLong(position.log()).putLong(position.epoch()).putLong(position.index());
    }

    private static Position position(ByteBuffer in) {
        return new Position(in.getLong(), in.getLong(), in.getLong());
    }
}

package io.millrace.gtm.server;

import io.millrace.gtm.wire.Requester;
import io.millrace.gtm.wire.Responder;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.NullMarked;

/**
 * The native memory for {@code recvmmsg} and {@code sendmmsg} on 64-bit little-endian Linux. A response reuses the slot
 * of its query: the peer's address, the data buffer, and the packet information that names the local address.
 */
@NullMarked
final class DatagramBatch {

    static final int CAPACITY = 64;
    static final short AF_INET = 2;
    static final short AF_INET6 = 10;

    // struct mmsghdr
    private static final int NAME = 0;
    private static final int NAME_LENGTH = 8;
    private static final int IOV = 16;
    private static final int IOV_COUNT = 24;
    private static final int CONTROL = 32;
    private static final int CONTROL_LENGTH = 40;
    private static final int RECEIVED_LENGTH = 56;
    private static final int HEADER_SIZE = 64;

    // A slot: two struct iovec, the socket address, one control message, and the data.
    private static final int QUERY_IOV = 0;
    private static final int RESPONSE_IOV = 16;
    private static final int PEER = 32;
    private static final int PEER_SIZE = 28;
    private static final int PACKET_INFO = 64;
    private static final int PACKET_INFO_SIZE = 40;
    private static final int DATA = 128;
    private static final int SLOT_SIZE = DATA + Math.max(QueryHandler.MAX_QUERY_LENGTH, Responder.MAX_UDP_RESPONSE);

    private static final int RESPONSE_HEADERS = CAPACITY * HEADER_SIZE;
    private static final int SLOTS = 2 * CAPACITY * HEADER_SIZE;

    private final ByteBuffer memory =
            ByteBuffer.allocateDirect(SLOTS + CAPACITY * SLOT_SIZE).order(ByteOrder.LITTLE_ENDIAN);
    private final long base = MemorySegment.ofBuffer(memory).address();

    /** Of the interface index in {@code in_pktinfo} or {@code in6_pktinfo}, behind the control message's header. */
    private final int interfaceOffset;

    DatagramBatch(boolean ipv6) {
        interfaceOffset = PACKET_INFO + 16 + (ipv6 ? 16 : 0);
        for (int index = 0; index < CAPACITY; index++) {
            int slot = slot(index);
            memory.putLong(slot + QUERY_IOV, base + slot + DATA);
            memory.putLong(slot + QUERY_IOV + 8, QueryHandler.MAX_QUERY_LENGTH);
            memory.putLong(slot + RESPONSE_IOV, base + slot + DATA);
            setHeader(index * HEADER_SIZE, slot, QUERY_IOV, PEER_SIZE, PACKET_INFO_SIZE);
        }
    }

    long queryHeaders() {
        return base;
    }

    long responseHeaders(int first) {
        return base + RESPONSE_HEADERS + (long) first * HEADER_SIZE;
    }

    /** Copies a received query and its sender, and returns its length. */
    int readQuery(int index, byte[] query, Requester requester) {
        int slot = slot(index);
        int port = Character.reverseBytes(memory.getChar(slot + PEER + 2));
        if (memory.getShort(slot + PEER) == AF_INET) {
            requester.setIpv4(Integer.reverseBytes(memory.getInt(slot + PEER + 4)), port);
        } else {
            requester.setIpv6(
                    Long.reverseBytes(memory.getLong(slot + PEER + 8)),
                    Long.reverseBytes(memory.getLong(slot + PEER + 16)),
                    port);
        }
        int length = memory.getInt(index * HEADER_SIZE + RECEIVED_LENGTH);
        memory.get(slot + DATA, query, 0, length);
        return length;
    }

    /** Makes the response to query {@code index} the {@code position}-th one to send. */
    void writeResponse(int index, int position, byte[] response, int length) {
        int slot = slot(index);
        int header = index * HEADER_SIZE;
        memory.put(slot + DATA, response, 0, length);
        memory.putLong(slot + RESPONSE_IOV + 8, length);
        // The response leaves from the queried address, but the routing table picks the interface.
        memory.putInt(slot + interfaceOffset, 0);
        setHeader(
                RESPONSE_HEADERS + position * HEADER_SIZE,
                slot,
                RESPONSE_IOV,
                memory.getInt(header + NAME_LENGTH),
                memory.getLong(header + CONTROL_LENGTH));
    }

    /** Restores the lengths that the kernel overwrote for a received query. */
    void recycle(int index) {
        memory.putInt(index * HEADER_SIZE + NAME_LENGTH, PEER_SIZE);
        memory.putLong(index * HEADER_SIZE + CONTROL_LENGTH, PACKET_INFO_SIZE);
    }

    private void setHeader(int header, int slot, int iov, int peerLength, long controlLength) {
        memory.putLong(header + NAME, base + slot + PEER);
        memory.putInt(header + NAME_LENGTH, peerLength);
        memory.putLong(header + IOV, base + slot + iov);
        memory.putLong(header + IOV_COUNT, 1);
        memory.putLong(header + CONTROL, base + slot + PACKET_INFO);
        memory.putLong(header + CONTROL_LENGTH, controlLength);
    }

    private static int slot(int index) {
        return SLOTS + index * SLOT_SIZE;
    }
}

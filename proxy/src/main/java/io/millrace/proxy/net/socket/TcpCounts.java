package io.millrace.proxy.net.socket;

import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;

/**
 * What the kernel has counted of a connection since it began.
 *
 * <p>Why the kernel: it counts anyway, spliced bytes and those of TLS as well, so that nobody pays until somebody asks.
 *
 * @param received bytes from the peer; {@link #NOT_KNOWN} where the transport cannot ask
 * @param sent bytes that the peer has acknowledged; as {@code received}
 * @param sendIdleNanos the time since the peer last took data; {@link Long#MAX_VALUE} where the transport cannot ask
 * @param undelivered whether the kernel is known to hold bytes that the peer has not acknowledged
 * @param retransmitting whether the peer is known to have ignored the last two retransmissions or window probes
 */
public record TcpCounts(long received, long sent, long sendIdleNanos, boolean undelivered, boolean retransmitting) {

    public static final long NOT_KNOWN = -1;

    public static final TcpCounts UNKNOWN = new TcpCounts(NOT_KNOWN, NOT_KNOWN, Long.MAX_VALUE, false, false);

    /*
     * struct tcp_info of linux/tcp.h, to which the kernel only ever appends: 8 bytes, 24 words of 4 bytes, then words of 8 bytes, of which
     * the third is tcpi_bytes_acked and the fourth tcpi_bytes_received.
     */
    static final int LEVEL_TCP = 6;
    static final int TCP_INFO = 11;
    static final int BYTES = 148;
    static final RawUnixChannelOption OPTION =
            new RawUnixChannelOption("MILLRACE_TCP_INFO", LEVEL_TCP, TCP_INFO, BYTES);
    private static final int RETRANSMITS = 2;
    private static final int PROBES = 3;
    static final int UNACKED_SEGMENTS = 24;
    private static final int LAST_DATA_SENT = 44;
    private static final int LAST_ACK_RECEIVED = 56;
    private static final int ACKED = 120;
    private static final int RECEIVED = 128;
    static final int NOT_SENT_BYTES = 144;

    /** Reads them from the kernel's answer. */
    static TcpCounts of(ByteBuffer info) {
        // Both must be recent: a vanished peer still gets retransmissions, and one that has stopped acknowledges
        // probes.
        long idleMillis = Math.max(
                Integer.toUnsignedLong(info.getInt(LAST_DATA_SENT)),
                Integer.toUnsignedLong(info.getInt(LAST_ACK_RECEIVED)));
        return new TcpCounts(
                info.getLong(RECEIVED),
                info.getLong(ACKED),
                TimeUnit.MILLISECONDS.toNanos(idleMillis),
                info.getInt(UNACKED_SEGMENTS) != 0 || info.getInt(NOT_SENT_BYTES) != 0,
                info.get(RETRANSMITS) >= 2 || info.get(PROBES) >= 2);
    }
}

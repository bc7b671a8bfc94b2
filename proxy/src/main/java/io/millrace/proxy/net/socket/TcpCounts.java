package io.millrace.proxy.net.socket;

import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;

/**
 * What the kernel has counted of a connection since it began.
 *
 * <p>Why the kernel: it counts anyway, spliced bytes and those of TLS as well, so that nobody pays until somebody asks.
 *
 * @param received bytes from the peer; {@link #NOT_KNOWN} where the transport cannot ask
 * @param sent bytes that the peer has acknowledged; as {@code received}
 */
public record TcpCounts(long received, long sent) {

    public static final long NOT_KNOWN = -1;

    public static final TcpCounts UNKNOWN = new TcpCounts(NOT_KNOWN, NOT_KNOWN);

    /*
     * struct tcp_info of linux/tcp.h, to which the kernel only ever appends: 8 bytes, 24 words of 4 bytes, then words of 8 bytes, of which
     * the third is tcpi_bytes_acked and the fourth tcpi_bytes_received.
     */
    static final int LEVEL_TCP = 6;
    static final int TCP_INFO = 11;
    static final int BYTES = 136;
    static final RawUnixChannelOption OPTION =
            new RawUnixChannelOption("MILLRACE_TCP_INFO", LEVEL_TCP, TCP_INFO, BYTES);
    private static final int ACKED = 120;
    private static final int RECEIVED = 128;

    /** Reads them from the kernel's answer. */
    static TcpCounts of(ByteBuffer info) {
        return new TcpCounts(info.getLong(RECEIVED), info.getLong(ACKED));
    }
}

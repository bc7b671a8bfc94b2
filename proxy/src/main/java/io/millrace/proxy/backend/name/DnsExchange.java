package io.millrace.proxy.backend.name;

import io.millrace.proxy.net.loop.NanoClock;
import java.io.EOFException;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Section;

/**
 * One blocking DNS query on its own socket. An interrupt cancels it.
 *
 * <p>Why not dnsjava's resolver: its thread outlives an embedded node, and it loses a query if the server closes a reused
 * connection just then.
 */
@NullMarked
public final class DnsExchange {
    private static final int UDP_PAYLOAD_BYTES = 4096;

    private DnsExchange() {}

    /** Asks over UDP, and again over TCP if the response is truncated. */
    public static Message overUdpOrTcp(Message query, InetSocketAddress server, Duration timeout) throws IOException {
        Message response = overUdp(query, server, timeout);
        return response.getHeader().getFlag(Flags.TC) ? overTcp(query, server, timeout) : response;
    }

    /** The response may be truncated. */
    public static Message overUdp(Message query, InetSocketAddress server, Duration timeout) throws IOException {
        Message extended = query.clone();
        extended.addRecord(new OPTRecord(UDP_PAYLOAD_BYTES, 0, 0), Section.ADDITIONAL);
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.connect(server).write(ByteBuffer.wrap(extended.toWire()));
            DatagramPacket packet = new DatagramPacket(new byte[UDP_PAYLOAD_BYTES], UDP_PAYLOAD_BYTES);
            channel.socket().setSoTimeout((int) Math.max(1, timeout.toMillis()));
            channel.socket().receive(packet);
            return parse(query, Arrays.copyOf(packet.getData(), packet.getLength()));
        }
    }

    public static Message overTcp(Message query, InetSocketAddress server, Duration timeout) throws IOException {
        long deadlineNanos = NanoClock.now() + timeout.toNanos();
        // A channel's socket can be interrupted.
        try (SocketChannel channel = SocketChannel.open()) {
            Socket socket = channel.socket();
            socket.connect(server, millisUntil(deadlineNanos));
            byte[] wire = query.toWire();
            channel.write(ByteBuffer.allocate(Short.BYTES + wire.length)
                    .putShort((short) wire.length)
                    .put(wire)
                    .flip());
            int length =
                    ByteBuffer.wrap(read(socket, Short.BYTES, deadlineNanos)).getChar();
            return parse(query, read(socket, length, deadlineNanos));
        }
    }

    private static byte[] read(Socket socket, int length, long deadlineNanos) throws IOException {
        byte[] bytes = new byte[length];
        int filled = 0;
        while (filled < length) {
            socket.setSoTimeout(millisUntil(deadlineNanos));
            int count = socket.getInputStream().read(bytes, filled, length - filled);
            if (count < 0) {
                throw new EOFException();
            }
            filled += count;
        }
        return bytes;
    }

    private static int millisUntil(long deadlineNanos) throws SocketTimeoutException {
        long millis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - NanoClock.now());
        if (millis <= 0) {
            throw new SocketTimeoutException();
        }
        return (int) millis;
    }

    private static Message parse(Message query, byte[] wire) throws IOException {
        Message response = new Message(wire);
        if (response.getHeader().getID() != query.getHeader().getID()
                || !query.getQuestion().equals(response.getQuestion())) {
            throw new IOException("the response belongs to another query");
        }
        return response;
    }
}

package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.value.SyslogFacility;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.channels.WritableByteChannel;
import java.time.InstantSource;
import java.util.Arrays;

/**
 * A server that takes each line as a message of syslog, over UDP or TCP.
 *
 * <p>While a server cannot be reached lines wait, and the connection is tried again every {@value #RETRY_SECONDS} s. Over UDP a line is cut at
 * {@value #MAX_DATAGRAM_BYTES} bytes; whether messages arrive nobody knows. Over TCP, a batch whose write fails is sent once more, so the
 * server may get some lines twice.
 *
 * <p>Threading: as of {@link Destination}. Spec: RFC 5424; RFC 6587 section 3.4.1 for TCP (octet counting).
 */
final class Syslog implements Destination {

    /** What fits into one packet nearly anywhere, even behind IPv6 with its extension headers, would be 1,200: receivers take 2,048 at least. */
    static final int MAX_DATAGRAM_BYTES = 8 * 1024;

    private static final int RETRY_SECONDS = 2;
    private static final long RETRY_NANOS = RETRY_SECONDS * 1_000_000_000L;
    private static final int CONNECT_MILLIS = 2000;

    /** The addresses of the server; at least one. */
    interface Host {
        InetAddress[] addresses() throws UnknownHostException;
    }

    private final Host host;
    private final int port;
    private final boolean tcp;
    private final InstantSource clock;
    private final TimeText time = new TimeText(TimeText.Style.ISO);
    private final LineBuffer message = new LineBuffer();
    private final LineBuffer line = new LineBuffer();
    private final ByteBuffer discarded = ByteBuffer.allocate(256);
    private final byte[] before;
    private final byte[] after;
    private volatile WritableByteChannel channel;
    private volatile boolean closed;
    private long triedNanos;
    private boolean tried;

    /** Whether the batch has failed before. A line that makes the server close the connection must not block the log. */
    private boolean retrying;

    /** Which of the addresses of the host is tried first; a failure moves on to the next. */
    private int turn;

    /** @param node the name of this node, which messages carry as that of their host */
    Syslog(String host, int port, boolean tcp, SyslogFacility facility, String node, InstantSource clock) {
        this(() -> InetAddress.getAllByName(host), port, tcp, facility, node, clock);
    }

    Syslog(Host host, int port, boolean tcp, SyslogFacility facility, String node, InstantSource clock) {
        this.host = host;
        this.port = port;
        this.tcp = tcp;
        this.clock = clock;
        this.before = LineFormat.ascii(facility.infoPriority() + "1 ");
        this.after = LineFormat.ascii(
                " " + node + " millrace " + ProcessHandle.current().pid() + " access - ");
    }

    @Override
    public boolean ready(long nowNanos) throws IOException {
        if (channel instanceof SocketChannel connection && !isOpen(connection)) {
            Closing.quietly(connection);
            channel = null;
        }
        if (channel == null && !closed && (!tried || nowNanos - triedNanos >= RETRY_NANOS)) {
            tried = true;
            triedNanos = nowNanos;
            channel = connected();
        }
        return channel != null;
    }

    /** The first write after the server's close would succeed, and its line would be lost. */
    private boolean isOpen(SocketChannel connection) {
        try {
            connection.configureBlocking(false);
            int read = connection.read(discarded.clear());
            connection.configureBlocking(true);
            return read >= 0;
        } catch (IOException reset) {
            return false;
        }
    }

    private WritableByteChannel connected() throws IOException {
        InetAddress[] addresses = host.addresses();
        for (int left = addresses.length - 1; ; left--) {
            InetSocketAddress address = new InetSocketAddress(addresses[Math.floorMod(turn, addresses.length)], port);
            try {
                return tcp ? overTcp(address) : overUdp(address);
            } catch (IOException | UnsupportedAddressTypeException e) {
                turn++;
                if (left == 0 || closed) {
                    throw e instanceof IOException failure ? failure : new SocketException("this host has no IPv6");
                }
            }
        }
    }

    private static DatagramChannel overUdp(InetSocketAddress address) throws IOException {
        DatagramChannel opened = DatagramChannel.open();
        try {
            return opened.connect(address);
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    private static SocketChannel overTcp(InetSocketAddress address) throws IOException {
        SocketChannel opened = SocketChannel.open();
        try {
            Socket socket = opened.socket();
            socket.connect(address, CONNECT_MILLIS);
            socket.setKeepAlive(true);
            return opened;
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    @Override
    public void write(ByteBuffer lines) throws IOException {
        int start = lines.position();
        byte[] begunLine = Arrays.copyOf(line.bytes(), line.length());
        try {
            sendAll(lines);
            retrying = false;
        } catch (IOException e) {
            // Over UDP, only a send shows that the port is closed.
            turn += tcp ? 0 : 1;
            reopen();
            line.clear();
            retrying = tcp && !retrying;
            if (!retrying) {
                throw new LineLostException(e);
            }
            lines.position(start);
            line.add(begunLine);
            throw e;
        }
    }

    private void sendAll(ByteBuffer lines) throws IOException {
        while (lines.hasRemaining()) {
            byte octet = lines.get();
            if (octet == '\n') {
                send();
                line.clear();
            } else {
                line.add((char) (octet & 0xff));
            }
        }
    }

    private void send() throws IOException {
        message.clear();
        message.add(before);
        time.write(message, clock.millis());
        message.add(after);
        message.add(line.bytes(), 0, line.length());
        if (tcp) {
            sendCounted();
        } else {
            sendDatagram();
        }
    }

    private void sendCounted() throws IOException {
        byte[] length = LineFormat.ascii(message.length() + " ");
        ByteBuffer framed = ByteBuffer.allocate(length.length + message.length());
        framed.put(length).put(message.bytes(), 0, message.length()).flip();
        while (framed.hasRemaining()) {
            open().write(framed);
        }
    }

    private void sendDatagram() throws IOException {
        open().write(ByteBuffer.wrap(message.bytes(), 0, Math.min(message.length(), MAX_DATAGRAM_BYTES)));
    }

    private WritableByteChannel open() throws IOException {
        WritableByteChannel current = channel;
        if (current == null) {
            throw new SocketException("no connection to the log server");
        }
        return current;
    }

    @Override
    public void reopen() {
        Closing.quietly(channel);
        channel = null;
        tried = false;
    }

    @Override
    public void close() {
        closed = true;
        Closing.quietly(channel);
    }
}

package io.millrace.proxy.traffic.accesslog;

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

/**
 * A server that takes each line as a message of syslog, over UDP or TCP.
 *
 * <p>While a server cannot be reached lines wait, and the connection is tried again every {@value #RETRY_SECONDS} s. Over UDP a line is cut at
 * {@value #MAX_DATAGRAM_BYTES} bytes; whether messages arrive nobody knows.
 *
 * <p>Threading: as of {@link Destination}. Spec: RFC 5424; RFC 6587 section 3.4.1 for TCP (octet counting).
 */
final class Syslog implements Destination {

    /** What fits into one packet nearly anywhere, even behind IPv6 with its extension headers, would be 1,200: receivers take 2,048 at least. */
    static final int MAX_DATAGRAM_BYTES = 8 * 1024;

    private static final int RETRY_SECONDS = 2;
    private static final long RETRY_NANOS = RETRY_SECONDS * 1_000_000_000L;
    private static final int CONNECT_MILLIS = 2000;

    /** Facility local0, severity informational. */
    private static final int PRIORITY = 16 * 8 + 6;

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
    private final byte[] before;
    private final byte[] after;
    private volatile WritableByteChannel channel;
    private volatile boolean closed;
    private long triedNanos;
    private boolean tried;

    /** Which of the addresses of the host is tried first; a failure moves on to the next. */
    private int turn;

    /** @param node the name of this node, which messages carry as that of their host */
    Syslog(String host, int port, boolean tcp, String node, InstantSource clock) {
        this(() -> InetAddress.getAllByName(host), port, tcp, node, clock);
    }

    Syslog(Host host, int port, boolean tcp, String node, InstantSource clock) {
        this.host = host;
        this.port = port;
        this.tcp = tcp;
        this.clock = clock;
        this.before = LineFormat.ascii("<" + PRIORITY + ">1 ");
        this.after = LineFormat.ascii(
                " " + node + " millrace " + ProcessHandle.current().pid() + " access - ");
    }

    @Override
    public boolean ready(long nowNanos) throws IOException {
        if (channel == null && !closed && (!tried || nowNanos - triedNanos >= RETRY_NANOS)) {
            tried = true;
            triedNanos = nowNanos;
            channel = connected();
        }
        return channel != null;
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
        try {
            if (tcp) {
                sendCounted();
            } else {
                sendDatagram();
            }
        } catch (IOException e) {
            // Over UDP, only a send shows that the port is closed.
            turn += tcp ? 0 : 1;
            lose();
            throw new LineLostException(e);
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

    /** Of a connection that has failed nobody knows what arrived: another one is opened, for the next lines. */
    private void lose() {
        line.clear();
        Closing.quietly(channel);
        channel = null;
        tried = false;
    }

    @Override
    public void reopen() {
        lose();
    }

    @Override
    public void close() {
        closed = true;
        Closing.quietly(channel);
    }
}

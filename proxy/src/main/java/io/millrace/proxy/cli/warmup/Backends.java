package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.NullMarked;

/**
 * The backends of the sample node on loopback: a primary zone that can fail, a backup and a UDP echo.
 *
 * <p>Threading: one thread of its own serves all connections.
 */
@NullMarked
final class Backends implements AutoCloseable {

    private static final InetAddress LOOPBACK = NetUtil.LOCALHOST4;
    private static final int MAX_CONNECTIONS = 1000;
    private static final String HEADERS = "\r\nServer: sample\r\nDate: Thu, 01 Jan 2026 00:00:00 GMT\r\n";
    private static final String CACHEABLE = """
            Last-Modified: Thu, 01 Jan 2026 00:00:00 GMT\r
            Connection: keep-alive\r
            ETag: "1"\r
            Cache-Control: public, max-age=60\r
            Vary: Accept-Encoding\r
            Accept-Ranges: bytes\r
            """;

    private final List<ByteBuffer> usual = List.of(response("200 OK", CACHEABLE, 2100), response("200 OK", "", 60));
    private final List<ByteBuffer> occasional;

    private final Selector selector = Selector.open();
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-warm-up-backends");
    private final ByteBuffer buffer = ByteBuffer.allocate(16 * 1024);
    private final SplittableRandom random = new SplittableRandom(1);

    /** These never listen. They keep other programs from taking a port while it refuses connections. */
    private final List<Socket> reservations = new ArrayList<>();

    private int udpPort;
    private boolean primaryListens;
    private volatile boolean primaryUp = true;
    private volatile boolean closed;

    /** @param largestBody 64 KiB or more makes a TCP listener prepare {@code splice}, which would slow a start */
    Backends(int largestBody) throws IOException {
        occasional = List.of(
                response("200 OK", "Set-Cookie: session=1; Path=/\r\nCache-Control: no-store\r\nX-Sample: 1\r\n", 9000),
                response("200 OK", CACHEABLE, largestBody),
                response("200 OK", "Connection: close\r\n", 500),
                response("302 Found", "Location: /\r\n", 0),
                response("404 Not Found", "", 150),
                bytes("HTTP/1.1 304 Not Modified" + HEADERS + "\r\n"),
                bytes("HTTP/1.1 200 OK" + HEADERS + "Content-Type: text/html\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + ("3e8\r\n" + "text ".repeat(200) + "\r\n").repeat(3) + "0\r\n\r\n"));
    }

    void start() throws IOException {
        for (int i = 0; i < 4; i++) {
            Socket reservation = new Socket(Proxy.NO_PROXY);
            reservations.add(reservation);
            reservation.bind(new InetSocketAddress(LOOPBACK, 0));
            reservation.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        DatagramChannel udp = DatagramChannel.open();
        udp.configureBlocking(false).register(selector, SelectionKey.OP_READ, false);
        udpPort = udp.bind(new InetSocketAddress(LOOPBACK, 0)).socket().getLocalPort();
        listen(backupPort(), false);
        thread.execute(this::serve);
    }

    List<Integer> primaryPorts() {
        return reservations.subList(0, 2).stream().map(Socket::getLocalPort).toList();
    }

    int backupPort() {
        return reservations.get(2).getLocalPort();
    }

    int refusingPort() {
        return reservations.get(3).getLocalPort();
    }

    int udpPort() {
        return udpPort;
    }

    /** The zone fails when the next requests arrive, so that they have to be retried. */
    void setPrimaryUp(boolean up) {
        primaryUp = up;
        if (up) {
            selector.wakeup();
        }
    }

    private void listen(int port, boolean primary) throws IOException {
        ServerSocketChannel server = ServerSocketChannel.open();
        server.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT, primary);
        server.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(new InetSocketAddress(LOOPBACK, port), 256);
    }

    private void serve() {
        try {
            while (!closed) {
                if (primaryUp && !primaryListens) {
                    primaryListens = true;
                    for (int port : primaryPorts()) {
                        listen(port, true);
                    }
                }
                selector.select(this::onReady);
            }
        } catch (IOException failed) {
            // The clients then report that nothing is served.
            selector.keys().forEach(Backends::close);
        }
    }

    private void onReady(SelectionKey key) {
        if (!primaryUp && primaryListens) {
            primaryListens = false;
            selector.keys().stream().filter(each -> (Boolean) each.attachment()).forEach(Backends::close);
        }
        try {
            if (key.channel() instanceof SocketChannel connection) {
                respond(connection);
            } else if (key.channel() instanceof DatagramChannel udp) {
                SocketAddress client = udp.receive(buffer.clear());
                if (client != null) {
                    udp.send(buffer.flip(), client);
                }
            } else {
                accept(key);
            }
        } catch (IOException ended) {
            close(key);
        }
    }

    private void accept(SelectionKey server) throws IOException {
        SocketChannel connection = ((ServerSocketChannel) server.channel()).accept();
        if (connection != null) {
            connection.configureBlocking(false).register(selector, SelectionKey.OP_READ, server.attachment());
            connection.setOption(StandardSocketOptions.TCP_NODELAY, true);
            if (selector.keys().size() > MAX_CONNECTIONS) {
                connection.close();
            }
        }
    }

    /** A sample GET ends with its head, and a POST with the brace of its body. */
    private void respond(SocketChannel connection) throws IOException {
        int length = connection.read(buffer.clear());
        if (length < 0) {
            connection.close();
        } else if (length > 0 && buffer.get(length - 1) == (buffer.get(0) == 'G' ? '\n' : '}')) {
            List<ByteBuffer> choices = random.nextInt(12) == 0 ? occasional : usual;
            ByteBuffer response = choices.get(random.nextInt(choices.size())).clear();
            if (random.nextInt(16) == 0) {
                connection.write(response.limit(Math.min(response.capacity(), random.nextInt(50, 500))));
            }
            connection.write(response.limit(response.capacity()));
            if (response.hasRemaining()) {
                connection.close();
            }
        }
    }

    private static ByteBuffer response(String status, String headers, int length) {
        return bytes("HTTP/1.1 " + status + HEADERS + "Content-Type: application/json\r\nContent-Length: " + length
                + "\r\n" + headers + "\r\n" + "text ".repeat(length / 5));
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(US_ASCII));
    }

    private static void close(SelectionKey key) {
        try {
            key.channel().close();
        } catch (IOException ignored) {
            // The file descriptor is released all the same.
        }
    }

    @Override
    public void close() throws IOException {
        closed = true;
        selector.wakeup();
        OnDemandThread.finish(thread);
        selector.keys().forEach(Backends::close);
        selector.close();
        for (Socket reservation : reservations) {
            reservation.close();
        }
    }
}

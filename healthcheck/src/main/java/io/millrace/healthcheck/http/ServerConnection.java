package io.millrace.healthcheck.http;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A blocking connection to one address. Threading: one user, whose interrupt closes it; any thread may close it. */
@NullMarked
final class ServerConnection {
    /** The JDK keeps a direct buffer of this size for each thread that writes. */
    private static final int WRITE_BYTES = 16 << 10;

    /** A proxy's refusal of CONNECT. */
    static final class TunnelException extends IOException {
        private static final long serialVersionUID = 1L;

        final int status;

        TunnelException(int status) {
            super("status " + status + " for CONNECT");
            this.status = status;
        }
    }

    final InetSocketAddress address;
    private final SocketChannel channel;
    private Socket socket;

    ServerConnection(InetSocketAddress address) throws IOException {
        this.address = address;
        channel = SocketChannel.open();
        socket = channel.socket();
    }

    /** Connects, and with {@code tls} also opens the tunnel and completes the handshake. The request is not sent. */
    void open(Server server, @Nullable SSLContext tls, HttpRequest request) throws IOException {
        try {
            socket.setTcpNoDelay(true);
            channel.connect(address);
        } catch (IOException | UnsupportedAddressTypeException unreachable) {
            throw (IOException) new ConnectException().initCause(unreachable);
        }
        if (tls == null) {
            return;
        }
        if (server.proxy() != null) {
            ResponseReader response = newReader("CONNECT", new ArrayDeque<>());
            write(RequestBytes.connect(server, request));
            int status = response.awaitHead().status().code();
            if (status / 100 != 2) {
                throw new TunnelException(status);
            }
        }
        String name = server.host().replaceAll("^\\[|[\\].]$", "");
        SSLSocket secured = (SSLSocket) tls.getSocketFactory().createSocket(socket, name, server.port(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        if (!name.matches("[0-9.]+|.*:.*")) {
            // By itself, the JDK sends only a name that has a dot.
            parameters.setServerNames(List.of(new SNIHostName(name)));
        }
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        socket = secured;
    }

    ResponseReader newReader(String method, Deque<ByteBuffer> body) throws IOException {
        return new ResponseReader(socket.getInputStream(), method, body);
    }

    /** Errors: the next read reports them. */
    void write(byte[] bytes) {
        try {
            for (int at = 0; at < bytes.length; at += WRITE_BYTES) {
                socket.getOutputStream().write(bytes, at, Math.min(WRITE_BYTES, bytes.length - at));
            }
        } catch (IOException closedEarly) {
            // The server may have sent its reason first, such as status 413.
        }
    }

    @Nullable
    SSLSession session() {
        return socket instanceof SSLSocket secured ? secured.getSession() : null;
    }

    /** Whether the server has neither closed this idle connection nor sent anything on it. */
    boolean isQuiet() {
        try {
            channel.configureBlocking(false);
            int read = channel.read(ByteBuffer.allocate(1));
            channel.configureBlocking(true);
            return read == 0 && socket.getInputStream().available() == 0;
        } catch (IOException broken) {
            return false;
        }
    }

    /** Sends no TLS alert, because that could block. */
    void close() {
        try {
            channel.close();
        } catch (IOException ignored) {
            // The file descriptor is released in any case.
        }
    }
}

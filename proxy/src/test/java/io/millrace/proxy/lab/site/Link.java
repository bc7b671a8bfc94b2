package io.millrace.proxy.lab.site;

import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Pace;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A TCP relay in front of a server. It makes the server dead or slow without losing the server's state. */
final class Link implements Closeable {
    private final InetSocketAddress front;
    private final InetSocketAddress server;
    private final BooleanSupplier slow;
    private final Background threads;
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private @Nullable ServerSocket listener;

    Link(InetSocketAddress front, InetSocketAddress server, BooleanSupplier slow, Background threads)
            throws IOException {
        this.front = front;
        this.server = server;
        this.slow = slow;
        this.threads = threads;
        open();
    }

    synchronized void open() throws IOException {
        if (listener == null) {
            ServerSocket opened = new ServerSocket();
            // The last listener holds the port until its thread has left accept.
            opened.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            opened.bind(front, 512);
            listener = opened;
            var unused = threads.start(() -> accept(opened));
        }
    }

    private Void accept(ServerSocket from) throws IOException {
        while (true) {
            Socket client = from.accept();
            clients.add(client);
            if (from.isClosed()) {
                client.close();
            }
            var unused = threads.start(() -> relay(client));
        }
    }

    private Void relay(Socket client) throws IOException {
        try (client;
                Socket upstream = new Socket(server.getAddress(), server.getPort())) {
            var unused = threads.start(() -> copy(upstream, client, slow));
            return copy(client, upstream, () -> false);
        } finally {
            clients.remove(client);
        }
    }

    private static Void copy(Socket from, Socket to, BooleanSupplier delayed) throws IOException {
        try (to) {
            to.setTcpNoDelay(true);
            byte[] buffer = new byte[16 * 1024];
            InputStream in = from.getInputStream();
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                if (delayed.getAsBoolean()) {
                    Pace.pause(Outages.DELAY);
                }
                to.getOutputStream().write(buffer, 0, length);
            }
            return null;
        }
    }

    void closeConnections() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    /** Refuses connections until the next {@link #open}. */
    @Override
    public synchronized void close() throws IOException {
        if (listener != null) {
            listener.close();
            listener = null;
        }
        closeConnections();
    }
}

package io.millrace.proxy.feature.forwarding;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Responds to each byte or datagram with its own name. A connection stays open after the client's FIN if its last byte was 'h'. */
final class EchoBackend implements AutoCloseable {
    static final int CHECK_PORT = 7999;

    final Machine machine;
    final char name;
    final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private ServerSocket check;

    EchoBackend(Machine machine, char name) {
        this.machine = machine;
        this.name = name;
        listen(ForwardingLab.PORT);
        listen(ForwardingLab.PORT + 1);
        check = listen(CHECK_PORT);
    }

    /** Makes its health check pass or fail. It serves either way. */
    void healthy(boolean healthy) throws IOException {
        check.close();
        check = healthy ? listen(CHECK_PORT) : check;
    }

    /** UDP needs a socket for each address, so that replies have the right source. */
    void serveUdp(String address) {
        DatagramSocket socket =
                machine.call(() -> new DatagramSocket(new InetSocketAddress(address, ForwardingLab.PORT)));
        sockets.add(socket);
        var unused = threads.submit(() -> {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[9000], 9000);
                socket.receive(packet);
                packet.getData()[0] = (byte) name;
                socket.send(packet);
            }
        });
    }

    /** Sends bytes on every connection, without a request. */
    void push(int bytes) throws IOException {
        for (Socket connection : connections) {
            connection
                    .getOutputStream()
                    .write(String.valueOf(name).repeat(bytes).getBytes(ISO_8859_1));
        }
    }

    private ServerSocket listen(int port) {
        ServerSocket server = machine.call(() -> new ServerSocket(port, 1000));
        sockets.add(server);
        var unused = threads.submit(() -> {
            while (true) {
                Socket connection = server.accept();
                threads.execute(() -> serve(connection));
            }
        });
        return server;
    }

    private void serve(Socket connection) {
        try (connection) {
            int last = 0;
            for (int next; (next = connection.getInputStream().read()) >= 0; last = next) {
                connections.add(connection);
                connection.getOutputStream().write(name);
            }
            if (last == 'h') {
                new CountDownLatch(1).await();
            }
        } catch (IOException | InterruptedException ended) {
            // The client or the test has gone.
        } finally {
            connections.remove(connection);
        }
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        sockets.addAll(connections);
        for (Closeable socket : sockets) {
            socket.close();
        }
    }
}

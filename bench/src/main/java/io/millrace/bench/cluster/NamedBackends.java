package io.millrace.bench.cluster;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Backends that answer with their port, over HTTP and, on the same ports, to datagrams.
 *
 * <p>Threading: one for each port and for each connection. They end with the process.
 */
final class NamedBackends {
    private static final int COUNT = 4;
    /* Below the ports of clients on the same host. */
    private static final int FIRST_PORT = 1025;

    /** Reused, because on a busy machine starting a thread for each connection falls behind the clients. */
    private static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        return thread;
    });

    private interface Serving {
        void run() throws IOException;
    }

    private NamedBackends() {}

    static List<Integer> ports() {
        return IntStream.range(FIRST_PORT, FIRST_PORT + COUNT).boxed().toList();
    }

    static void start(InetAddress address) throws IOException {
        for (int port : ports()) {
            ServerSocket web = new ServerSocket();
            web.bind(new InetSocketAddress(address, port), 256);
            serve(() -> accept(web, port));
            DatagramSocket game = new DatagramSocket(port, address);
            game.setReceiveBufferSize(1 << 20);
            serve(() -> echo(game, port));
        }
    }

    private static void serve(Serving serving) {
        THREADS.execute(() -> {
            try {
                serving.run();
            } catch (IOException clientHasGone) {
                // There are others.
            }
        });
    }

    private static void accept(ServerSocket server, int port) throws IOException {
        while (true) {
            Socket client = server.accept();
            serve(() -> answer(client, port));
        }
    }

    private static void answer(Socket client, int port) throws IOException {
        byte[] answer = ("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n" + port).getBytes(StandardCharsets.US_ASCII);
        try (client) {
            client.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(client.getInputStream());
            while (true) {
                while (!Population.Web.line(in).isEmpty()) {
                    // The head of a request, which has no body.
                }
                client.getOutputStream().write(answer);
            }
        }
    }

    private static void echo(DatagramSocket socket, int port) throws IOException {
        byte[] answer = Integer.toString(port).getBytes(StandardCharsets.US_ASCII);
        DatagramPacket packet = new DatagramPacket(new byte[64], 64);
        while (true) {
            socket.receive(packet);
            socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
        }
    }
}

package io.millrace.bench.cluster;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Clients by number, each of which has something to be known by, whichever node it asks.
 *
 * <p>Threading: one thread. Ownership: connections end with the process.
 * <br>Errors: {@link IOException} when there is no answer within {@value #PATIENCE_MILLIS} ms.
 */
interface Population {
    int PATIENCE_MILLIS = 10_000;

    /** What a client is answered through a node: the name of a backend. */
    String ask(int client, InetAddress node) throws IOException;

    /** Those of a shop: each brings a cookie of its own, and they share a connection to each node. */
    final class Web implements Population {
        static final int PORT = 8080;

        private static final String LENGTH = "content-length: ";

        private final Map<InetAddress, Socket> sockets = new HashMap<>();
        private final Map<InetAddress, InputStream> answers = new HashMap<>();

        @Override
        public String ask(int client, InetAddress node) throws IOException {
            try {
                Socket socket = sockets.get(node);
                if (socket == null) {
                    socket = connect(node);
                }
                String request =
                        "GET / HTTP/1.1\r\nHost: shop\r\nCookie: session=" + SessionKeys.cookie(client) + "\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                return answer(answers.get(node));
            } catch (IOException e) {
                Socket broken = sockets.remove(node);
                if (broken != null) {
                    broken.close();
                }
                throw e;
            }
        }

        private Socket connect(InetAddress node) throws IOException {
            Socket socket = new Socket();
            sockets.put(node, socket);
            socket.connect(new InetSocketAddress(node, PORT), PATIENCE_MILLIS);
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.setTcpNoDelay(true);
            answers.put(node, new BufferedInputStream(socket.getInputStream()));
            return socket;
        }

        private static String answer(InputStream in) throws IOException {
            int length = 0;
            String first = line(in);
            for (String line = line(in); !line.isEmpty(); line = line(in)) {
                if (line.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
                    length = Integer.parseInt(line.substring(LENGTH.length()));
                }
            }
            String body = new String(in.readNBytes(length), StandardCharsets.US_ASCII);
            if (!first.startsWith("HTTP/1.1 200")) {
                throw new IOException(first + ": " + body);
            }
            return body;
        }

        static String line(InputStream in) throws IOException {
            StringBuilder line = new StringBuilder();
            for (int next = in.read(); next != '\n'; next = in.read()) {
                if (next < 0) {
                    throw new IOException("the connection has ended");
                }
                if (next != '\r') {
                    line.append((char) next);
                }
            }
            return line.toString();
        }
    }

    /** Those of a game: each has a port of its own, from which it sends datagrams. It is open only while the client asks, since there are more clients than descriptors. */
    final class Game implements Population {
        static final int PORT = 5000;

        /** Above the backends' ports, which leaves room for 63,000 clients. */
        private static final int FIRST_CLIENT_PORT = 2_000;

        private final DatagramPacket answer = new DatagramPacket(new byte[64], 64);

        @Override
        public String ask(int client, InetAddress node) throws IOException {
            try (DatagramSocket socket = new DatagramSocket(FIRST_CLIENT_PORT + client)) {
                socket.setSoTimeout(PATIENCE_MILLIS);
                socket.send(new DatagramPacket(new byte[1], 1, node, PORT));
                socket.receive(answer);
            }
            return new String(answer.getData(), 0, answer.getLength(), StandardCharsets.US_ASCII);
        }
    }
}

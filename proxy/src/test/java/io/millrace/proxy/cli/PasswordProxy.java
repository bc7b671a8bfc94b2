package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.function.ToIntFunction;

/** A forward proxy that demands a password. It connects only to the loopback port that a function gives for the target. */
final class PasswordProxy implements AutoCloseable {
    static final String USER = "ann:s3%40cret";
    static final String ENCODED = Base64.getEncoder().encodeToString("ann:s3@cret".getBytes(ISO_8859_1));

    final List<String> heads = new CopyOnWriteArrayList<>();
    private final ServerSocket socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ToIntFunction<String> portOfRequest;

    PasswordProxy(ToIntFunction<String> portOfRequest) throws IOException {
        this.portOfRequest = portOfRequest;
        inBackground(this::serve);
    }

    String address() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    /** A failure means that a peer has left, or that the test is over. */
    private static void inBackground(Callable<?> task) {
        new Thread(new FutureTask<>(task), "password proxy").start();
    }

    private long serve() throws IOException {
        try (Socket client = socket.accept()) {
            inBackground(this::serve);
            DataInputStream in = new DataInputStream(client.getInputStream());
            StringBuilder read = new StringBuilder();
            while (read.indexOf("\r\n\r\n") < 0) {
                read.append((char) in.readUnsignedByte());
            }
            String head = read.toString();
            heads.add(head);
            String credentials = "Proxy-Authorization: Basic " + ENCODED + "\r\n";
            if (!head.contains(credentials)) {
                return refuse(client, 407, head);
            }
            if (head.contains("forbidden.test")) {
                return refuse(client, 403, credentials);
            }
            try (Socket origin = new Socket(socket.getInetAddress(), portOfRequest.applyAsInt(head))) {
                if (head.startsWith("CONNECT ")) {
                    write(client, "HTTP/1.1 200 OK\r\n\r\n");
                } else {
                    write(origin, head.replace(credentials, ""));
                }
                inBackground(() -> in.transferTo(origin.getOutputStream()));
                return origin.getInputStream().transferTo(client.getOutputStream());
            }
        }
    }

    private static long refuse(Socket client, int status, String page) throws IOException {
        write(
                client,
                "HTTP/1.1 " + status
                        + " No\r\nProxy-Authenticate: Basic realm=\"out\"\r\nConnection: close\r\nContent-Length: "
                        + page.length() + "\r\n\r\n" + page);
        return client.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private static void write(Socket to, String text) throws IOException {
        to.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

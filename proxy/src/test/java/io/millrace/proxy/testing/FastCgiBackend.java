package io.millrace.proxy.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A FastCGI server on loopback. It reads a whole request, sends what a function makes of it, and closes. */
public final class FastCgiBackend implements AutoCloseable {

    public static final String END = record(3, "\0".repeat(8));
    public static final String OVERLOADED = record(3, "\0\0\0\0\2\0\0\0");

    /** Strings have one character for each byte. */
    public record Call(Map<String, String> params, String body) {}

    public final List<Call> calls = new CopyOnWriteArrayList<>();

    private final ServerSocket server = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    private final Function<Call, String> script;

    public FastCgiBackend(Function<Call, String> script) throws IOException {
        this.script = script;
        Thread.startVirtualThread(this::accept);
    }

    public static String stdout(String text) {
        StringBuilder records = new StringBuilder();
        for (int at = 0; at < text.length(); at += 8184) {
            records.append(record(6, text.substring(at, Math.min(text.length(), at + 8184))));
        }
        return records.toString();
    }

    public static String stderr(String text) {
        return record(7, text);
    }

    private static String record(int type, String content) {
        int length = content.length();
        return new String(new char[] {1, (char) type, 0, 1, (char) (length >> 8), (char) (length & 0xff), 0, 0})
                + content;
    }

    public String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() {
        try {
            while (!server.isClosed()) {
                Socket socket = server.accept();
                Thread.startVirtualThread(() -> serve(socket));
            }
        } catch (IOException closed) {
            // The test is over.
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            Call call = read(new DataInputStream(new BufferedInputStream(socket.getInputStream())));
            calls.add(call);
            socket.getOutputStream().write(script.apply(call).getBytes(ISO_8859_1));
        } catch (IOException cancelled) {
            // The proxy has given the request up.
        }
    }

    private static Call read(DataInputStream in) throws IOException {
        Map<String, String> params = new HashMap<>();
        StringBuilder body = new StringBuilder();
        while (true) {
            int type = in.readInt() >> 16 & 0xff;
            int lengths = in.readInt();
            ByteBuffer content = ByteBuffer.wrap(in.readNBytes(lengths >>> 16));
            in.skipNBytes(lengths >> 8 & 0xff);
            if (type == 5 && !content.hasRemaining()) {
                return new Call(params, body.toString());
            }
            body.append(type == 5 ? text(content, content.remaining()) : "");
            while (type == 4 && content.hasRemaining()) {
                int name = length(content);
                int value = length(content);
                params.put(text(content, name), text(content, value));
            }
        }
    }

    private static int length(ByteBuffer content) {
        return content.get(content.position()) < 0 ? content.getInt() & Integer.MAX_VALUE : content.get();
    }

    private static String text(ByteBuffer content, int length) {
        byte[] bytes = new byte[length];
        content.get(bytes);
        return new String(bytes, ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}

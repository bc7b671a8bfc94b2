package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;

/** Sends HTTP/1.1, also through layer-4 listeners, and returns a sticky cookie. */
@NullMarked
final class Http1Client implements Client {

    private static final int BLANK_LINE = 0x0d0a0d0a;

    private final Connections.Connection connection;
    private final List<byte[]> requests;
    private int next;
    private String cookie = "";

    private Http1Client(Connections.Connection connection, List<byte[]> requests, int first) {
        this.connection = connection;
        this.requests = requests;
        next = first;
    }

    static Factory factory(Connections connections, Shape.Listener listener, List<Request> requests) {
        SplittableRandom random = new SplittableRandom(1);
        List<byte[]> encoded = requests.stream()
                .map(request -> encode(request, random.nextInt(60)))
                .toList();
        return node ->
                new Http1Client(connections.open(node, listener, "http/1.1"), encoded, random.nextInt(encoded.size()));
    }

    private static byte[] encode(Request request, int variant) {
        StringBuilder text = new StringBuilder(
                request.method() + " " + request.path() + " HTTP/1.1\r\nHost: " + request.authority());
        text.append(variant == 0 ? "\r\nConnection: close" : variant % 2 == 0 ? "\r\nConnection: keep-alive" : "");
        request.headers()
                .forEach((name, value) ->
                        text.append("\r\n").append(name).append(": ").append(value));
        return text.append("\r\n\r\n").append(request.body()).toString().getBytes(ISO_8859_1);
    }

    @Override
    public void send() throws IOException {
        byte[] request = requests.get(next++ % requests.size());
        connection.write(
                cookie.isEmpty()
                        ? request
                        : new String(request, ISO_8859_1)
                                .replace("; b=", cookie)
                                .getBytes(ISO_8859_1));
    }

    @Override
    public boolean receive() throws IOException {
        ByteBuf response = connection.read();
        int headLength = Integer.BYTES;
        while (response.writerIndex() < headLength || response.getInt(headLength - Integer.BYTES) != BLANK_LINE) {
            if (response.writerIndex() < headLength) {
                connection.readMore();
            } else {
                headLength++;
            }
        }
        byte[] bytes = new byte[headLength];
        response.readBytes(bytes);
        String head = new String(bytes, ISO_8859_1);
        int sticky = head.indexOf(" sticky=");
        if (sticky >= 0) {
            cookie = ";" + head.substring(sticky, head.indexOf(';', sticky)) + "; b=";
        }
        int at = head.indexOf("ength: ");
        int length = at < 0 ? 0 : Integer.parseInt(head, at + "ength: ".length(), head.indexOf('\r', at), 10);
        boolean chunked = head.contains("chunked");
        while (chunked
                ? !response.isReadable() || response.getInt(response.writerIndex() - Integer.BYTES) != BLANK_LINE
                : response.readableBytes() < length) {
            connection.readMore();
        }
        return head.startsWith("HTTP/1.1 200") || head.startsWith("HTTP/1.1 302");
    }

    @Override
    public void close() {
        connection.close();
    }
}

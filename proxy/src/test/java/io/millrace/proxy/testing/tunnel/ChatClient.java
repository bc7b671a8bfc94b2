package io.millrace.proxy.testing.tunnel;

import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The JDK's WebSocket client, with everything it received in order, whole messages each.
 *
 * <p>Threading: the test's thread; the client's own threads fill the record.
 */
public final class ChatClient implements AutoCloseable, WebSocket.Listener {
    private static final long BOUND_SECONDS = 20;

    private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
    private final StringBuilder text = new StringBuilder();
    private final ByteArrayOutputStream binary = new ByteArrayOutputStream();
    private final WebSocket socket;

    /** What came: {@code kind} is text, binary, ping, pong, close or error. */
    public record Received(String kind, String text, byte[] bytes, int code) {}

    private ChatClient(HttpClient client, URI uri) {
        socket = client.newWebSocketBuilder()
                .connectTimeout(Duration.ofSeconds(BOUND_SECONDS))
                .buildAsync(uri, this)
                .orTimeout(BOUND_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    public static ChatClient open(HttpClient client, URI uri) {
        return new ChatClient(client, uri);
    }

    public ChatClient text(String part, boolean last) {
        socket.sendText(part, last).orTimeout(BOUND_SECONDS, TimeUnit.SECONDS).join();
        return this;
    }

    public ChatClient binary(byte[] part, boolean last) {
        socket.sendBinary(ByteBuffer.wrap(part), last)
                .orTimeout(BOUND_SECONDS, TimeUnit.SECONDS)
                .join();
        return this;
    }

    public ChatClient ping(byte[] payload) {
        socket.sendPing(ByteBuffer.wrap(payload))
                .orTimeout(BOUND_SECONDS, TimeUnit.SECONDS)
                .join();
        return this;
    }

    public ChatClient sendClose(int code, String reason) {
        socket.sendClose(code, reason)
                .orTimeout(BOUND_SECONDS, TimeUnit.SECONDS)
                .join();
        return this;
    }

    /** The next thing that came, waited for. */
    public Received next() throws InterruptedException {
        Received next = received.poll(BOUND_SECONDS, TimeUnit.SECONDS);
        if (next == null) {
            throw new AssertionError("nothing came within " + BOUND_SECONDS + " s");
        }
        return next;
    }

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
        text.append(data);
        if (last) {
            received.add(new Received("text", text.toString(), new byte[0], 0));
            text.setLength(0);
        }
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onBinary(WebSocket from, ByteBuffer data, boolean last) {
        byte[] bytes = bytes(data);
        binary.write(bytes, 0, bytes.length);
        if (last) {
            received.add(new Received("binary", "", binary.toByteArray(), 0));
            binary.reset();
        }
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onPong(WebSocket from, ByteBuffer payload) {
        received.add(new Received("pong", "", bytes(payload), 0));
        from.request(1);
        return null;
    }

    @Override
    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
        received.add(new Received("close", reason, new byte[0], code));
        return null;
    }

    @Override
    public void onError(WebSocket from, Throwable error) {
        received.add(new Received("error", String.valueOf(error), new byte[0], 0));
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    @Override
    public void close() {
        socket.abort();
    }
}

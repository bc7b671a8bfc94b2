package io.millrace.bench.request;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One client connection. It prepares its requests outside the worker, and only counts the bytes of the responses. */
@NullMarked
final class MemoryClient {

    private static final int BUFFER_BYTES = 32 * 1024;

    final MemorySocket socket;
    private final RequestScript script;
    private final ByteBuffer plain = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer cipher = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final Queue<byte[]> prepared = new ArrayDeque<>();
    private final BlockingQueue<byte[]> handshakeReplies = new ArrayBlockingQueue<>(16);
    private @Nullable SSLEngine engine;
    private boolean inHandshake;
    private long receivedBytes;

    MemoryClient(Worker worker, ByteBuf receiveBuffer, RequestScript script) {
        this.socket = new MemorySocket(worker, receiveBuffer, this::receive);
        this.script = script;
    }

    private void receive(ByteBuf source, int bytes) {
        if (inHandshake) {
            handshakeReplies.add(ByteBufUtil.getBytes(source, source.readerIndex(), bytes));
        }
        receivedBytes += bytes;
        source.skipBytes(bytes);
    }

    void startTls(Worker worker, SSLEngine tls) throws SSLException, InterruptedException {
        engine = tls;
        inHandshake = true;
        tls.beginHandshake();
        ByteBuffer reply = ByteBuffer.allocate(0);
        while (inHandshake) {
            switch (tls.getHandshakeStatus()) {
                case NEED_TASK -> tls.getDelegatedTask().run();
                case NEED_WRAP -> {
                    plain.clear();
                    byte[] flight = takeWritten();
                    worker.submit(() -> socket.deliver(flight)).syncUninterruptibly();
                }
                case NEED_UNWRAP -> {
                    if (!reply.hasRemaining()) {
                        reply = ByteBuffer.wrap(
                                requireNonNull(handshakeReplies.poll(30, TimeUnit.SECONDS), "no TLS reply"));
                    }
                    tls.unwrap(reply, plain.clear());
                }
                default -> inHandshake = false;
            }
        }
    }

    /** Prepares one call of {@link #send}. */
    void prepare() throws SSLException {
        script.writeNext(plain.clear());
        prepared.add(takeWritten());
    }

    private byte[] takeWritten() throws SSLException {
        ByteBuffer wire = plain.flip();
        if (engine != null) {
            engine.wrap(plain, cipher.clear());
            wire = cipher.flip();
        }
        byte[] bytes = new byte[wire.remaining()];
        wire.get(bytes);
        return bytes;
    }

    /** Threading: the worker. */
    void send() {
        socket.deliver(prepared.remove());
    }

    long receivedBytes() {
        return receivedBytes;
    }
}

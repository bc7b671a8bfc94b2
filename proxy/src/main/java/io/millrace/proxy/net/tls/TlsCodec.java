package io.millrace.proxy.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * TLS between buffers, for a caller that does its own I/O. The buffers are direct, and large enough for a whole message.
 *
 * <p>Threading: one thread.
 */
@NullMarked
public final class TlsCodec implements AutoCloseable {

    private final SSLEngine engine;
    private final Handshake handshake;
    private @Nullable Records records;

    /** Takes over the engine. */
    public TlsCodec(SSLEngine engine) {
        this.engine = engine;
        handshake = new Handshake(engine);
    }

    public boolean established() {
        return records != null;
    }

    /** Consumes {@code in}. Adds its data to {@code plain}, and the next messages of the handshake to {@code out}. */
    public void receive(ByteBuf in, ByteBuf plain, ByteBuf out) throws SSLException {
        while (records == null) {
            Handshake.Next next = handshake.step(in, plain, out);
            if (next == Handshake.Next.INPUT) {
                return;
            }
            records = next == Handshake.Next.DONE ? Records.of(engine) : null;
        }
        records.decrypt(in, plain);
    }

    public void encrypt(ByteBuf plain, ByteBuf out) throws SSLException {
        while (plain.isReadable()) {
            if (Objects.requireNonNull(records).encrypt(plain, plain.readableBytes(), out) == 0) {
                throw new SSLException("the message is larger than the buffer");
            }
        }
    }

    /** Adds close_notify. */
    public void end(ByteBuf out) {
        Objects.requireNonNull(records).end(out);
    }

    @Override
    public void close() {
        ReferenceCountUtil.release(engine);
    }
}

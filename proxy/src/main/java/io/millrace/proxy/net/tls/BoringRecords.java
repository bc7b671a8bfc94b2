package io.millrace.proxy.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.Buffer;
import io.netty.internal.tcnative.SSL;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;

/**
 * Records by BoringSSL itself, past the engine that made the handshake.
 *
 * <p>Why not that engine's wrap and unwrap: they end the output as soon as the peer's close_notify has come, so that a client
 * that ends its side first gets no answer, and a message takes twice the calls and two objects more. BoringSSL limits by itself
 * what a peer may send without sending data: 32 empty records, KeyUpdates or warnings in a row. Renegotiation it refuses.
 */
final class BoringRecords implements Records {

    /*
     * BoringSSL reads from and writes to a BIO that is a view of our buffers, set before each call. What it writes while there is
     * no buffer to write to (an alert because of what it read) waits in the BIO's own memory: that is what is due.
     *
     * The engine's BIO is replaced by one with less memory of its own, and so freed. The engine's methods that would touch it
     * (wrap, unwrap, closing) are never called again; releasing the engine frees the connection's state, and this BIO with it.
     *
     * One call reads one record at most, and takes from the BIO no more than that record.
     */
    private static final int RECORD_BYTES = TlsShare.RECORD_BYTES;

    /** A few alerts, or answers to KeyUpdate. What finds no room waits inside BoringSSL. */
    private static final int DUE_BYTES = 256;
    /** The engine on the heap, and the keys, session and BIO in native memory. */
    private static final int ENGINE_BYTES = 6 * 1024;

    private final long ssl;
    private final long bio;
    private final int overheadBytes;
    private boolean due;
    /** Whether BoringSSL may have a buffer for a record of which only a part has come. */
    private boolean withinRecord;

    /** @param engine its handshake is done, and nothing waits in it to be sent */
    BoringRecords(ReferenceCountedOpenSslEngine engine) {
        ssl = engine.sslPointer();
        overheadBytes = SSL.getMaxWrapOverhead(ssl);
        bio = SSL.bioNewByteBuffer(ssl, DUE_BYTES);
        if (engine.getUseClientMode()) {
            refuseRenegotiation();
        }
    }

    private void refuseRenegotiation() {
        try {
            SSL.setRenegotiateMode(ssl, SSL.SSL_RENEGOTIATE_NEVER);
        } catch (Exception e) {
            throw new IllegalStateException("renegotiation cannot be refused", e);
        }
    }

    @Override
    public Verdict decrypt(ByteBuf in, ByteBuf plain) throws SSLException {
        int offered = in.readableBytes();
        int left = offered;
        SSL.bioSetByteBuffer(bio, address(in, in.readerIndex(), offered), offered, false);
        try {
            while (plain.writableBytes() >= RECORD_BYTES) {
                int at = plain.writerIndex();
                int got = SSL.readFromSSL(ssl, address(plain, at, RECORD_BYTES), RECORD_BYTES);
                left = SSL.bioLengthByteBuffer(bio);
                withinRecord = got <= 0;
                if (got <= 0) {
                    return verdict(got);
                }
                plain.writerIndex(at + got);
                if (left == 0) {
                    return Verdict.DRY;
                }
            }
            return Verdict.FULL;
        } finally {
            SSL.bioClearByteBuffer(bio);
            in.skipBytes(offered - left);
            due = SSL.bioLengthNonApplication(bio) > 0;
        }
    }

    private Verdict verdict(int result) throws SSLException {
        int error = SSL.getError(ssl, result);
        if (error == SSL.SSL_ERROR_WANT_READ || error == SSL.SSL_ERROR_WANT_WRITE) {
            return Verdict.DRY;
        }
        if (error == SSL.SSL_ERROR_ZERO_RETURN) {
            return Verdict.CLOSED;
        }
        throw failure();
    }

    private static SSLException failure() {
        String reason = SSL.getErrorString(SSL.getLastErrorNumber());
        SSL.clearError();
        return new SSLException(reason);
    }

    @Override
    public int heldBytes() {
        return ENGINE_BYTES + (withinRecord ? roomBytes() : 0);
    }

    @Override
    public int roomBytes() {
        return RECORD_BYTES + overheadBytes;
    }

    @Override
    public int encrypt(ByteBuf source, int bytes, ByteBuf out) throws SSLException {
        int record = Math.min(bytes, RECORD_BYTES);
        int room = setSink(out);
        try {
            int taken = SSL.writeToSSL(ssl, address(source, source.readerIndex(), record), record);
            if (taken > 0) {
                source.skipBytes(taken);
                return taken;
            }
            if (SSL.getError(ssl, taken) != SSL.SSL_ERROR_WANT_WRITE) {
                throw failure();
            }
            return 0;
        } finally {
            takeFrom(out, room);
        }
    }

    @Override
    public boolean due() {
        return due;
    }

    @Override
    public void takeDue(ByteBuf out) {
        takeFrom(out, setSink(out));
    }

    @Override
    public void end(ByteBuf out) {
        int room = setSink(out);
        if (SSL.shutdownSSL(ssl) < 0) {
            SSL.clearError();
        }
        takeFrom(out, room);
    }

    /** Has BoringSSL write to {@code out}, behind what was due. */
    private int setSink(ByteBuf out) {
        int room = out.writableBytes();
        SSL.bioSetByteBuffer(bio, address(out, out.writerIndex(), room), room, true);
        if (due) {
            SSL.bioFlushByteBuffer(bio);
        }
        return room;
    }

    private void takeFrom(ByteBuf out, int room) {
        int left = SSL.bioLengthByteBuffer(bio);
        out.writerIndex(out.writerIndex() + room - left);
        SSL.bioClearByteBuffer(bio);
        due = (due || left == 0) && SSL.bioLengthNonApplication(bio) > 0;
    }

    private static long address(ByteBuf buffer, int index, int bytes) {
        if (buffer.hasMemoryAddress()) {
            return buffer.memoryAddress() + index;
        }
        ByteBuffer view = buffer.internalNioBuffer(index, bytes);
        return Buffer.address(view) + view.position();
    }
}

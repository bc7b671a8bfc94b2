package io.millrace.proxy.net.tls;

import io.netty.buffer.ByteBuf;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * Records by the JDK's engine, where BoringSSL is not to be had.
 *
 * <p>Limits: the engine itself bounds neither empty records nor KeyUpdates, so {@value #QUIET_RECORDS} records in a row that hold
 * no data end the connection.
 */
final class EngineRecords implements Records {

    /** What BoringSSL bounds at 32, and room for the session tickets of a lavish server. */
    private static final int QUIET_RECORDS = 64;

    private final SSLEngine engine;
    private final boolean mayRenegotiate;
    private int quietRecords;
    private boolean due;

    EngineRecords(SSLEngine engine) {
        this.engine = engine;
        this.mayRenegotiate = !engine.getSession().getProtocol().equals("TLSv1.3");
    }

    @Override
    public Verdict decrypt(ByteBuf in, ByteBuf plain) throws SSLException {
        try {
            return unwrap(in, plain);
        } catch (SSLException e) {
            due = true;
            throw e;
        }
    }

    private Verdict unwrap(ByteBuf in, ByteBuf plain) throws SSLException {
        while (in.isReadable()) {
            SSLEngineResult result = engine.unwrap(
                    in.internalNioBuffer(in.readerIndex(), in.readableBytes()),
                    plain.internalNioBuffer(plain.writerIndex(), plain.writableBytes()));
            in.skipBytes(result.bytesConsumed());
            plain.writerIndex(plain.writerIndex() + result.bytesProduced());
            if (result.getStatus() == Status.BUFFER_UNDERFLOW) {
                return Verdict.DRY;
            }
            if (result.getStatus() == Status.BUFFER_OVERFLOW) {
                return Verdict.FULL;
            }
            countQuiet(result.bytesProduced());
            follow(result.getHandshakeStatus());
            if (result.getStatus() == Status.CLOSED) {
                return Verdict.CLOSED;
            }
        }
        return Verdict.DRY;
    }

    private void countQuiet(int produced) throws SSLException {
        quietRecords = produced > 0 ? 0 : quietRecords + 1;
        if (quietRecords > QUIET_RECORDS) {
            throw new SSLException("too many records without data");
        }
    }

    private void follow(HandshakeStatus status) throws SSLException {
        boolean handshaking = status != HandshakeStatus.NOT_HANDSHAKING && status != HandshakeStatus.FINISHED;
        if (handshaking && mayRenegotiate && !engine.isInboundDone()) {
            throw new SSLException("renegotiation is refused");
        }
        Handshake.runTasks(engine);
        due |= engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP;
    }

    /** An estimate of the JDK's engine with its session and ciphers. */
    @Override
    public int heldBytes() {
        return 12 * 1024;
    }

    @Override
    public int roomBytes() {
        return engine.getSession().getPacketBufferSize();
    }

    @Override
    public int encrypt(ByteBuf source, int bytes, ByteBuf out) throws SSLException {
        if (due) {
            takeDue(out);
        }
        int record = Math.min(bytes, TlsShare.RECORD_BYTES);
        SSLEngineResult result = engine.wrap(
                source.internalNioBuffer(source.readerIndex(), record),
                out.internalNioBuffer(out.writerIndex(), out.writableBytes()));
        source.skipBytes(result.bytesConsumed());
        out.writerIndex(out.writerIndex() + result.bytesProduced());
        if (result.getStatus() == Status.CLOSED) {
            throw new SSLException("the output has ended");
        }
        return result.bytesConsumed();
    }

    @Override
    public boolean due() {
        return due;
    }

    @Override
    public void takeDue(ByteBuf out) {
        due = false;
        Handshake.wrapDue(engine, out);
    }

    @Override
    public void end(ByteBuf out) {
        engine.closeOutbound();
        takeDue(out);
    }
}

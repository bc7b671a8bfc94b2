package io.millrace.proxy.testing.tls;

import io.millrace.proxy.testing.RawClient;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * A client of the JDK between whose TLS and whose connection a test can put itself: records without data, or bytes that are no
 * record.
 *
 * <p>Threading: one thread.
 */
public final class TlsRecordClient implements AutoCloseable {

    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final RawClient wire;
    private final SSLEngine engine;
    private final ByteBuffer in;
    private final ByteBuffer out;
    private final ByteBuffer plain;

    private TlsRecordClient(RawClient wire, String version) {
        this.wire = wire;
        this.engine = TlsClients.context().createSSLEngine();
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {version});
        engine.setSSLParameters(parameters);
        engine.setUseClientMode(true);
        this.in = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        this.out = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        this.plain = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize());
    }

    /** A connection on which nothing was said. {@code version} such as {@code TLSv1.2}. */
    public static TlsRecordClient connect(InetSocketAddress address, String version) throws IOException {
        return new TlsRecordClient(RawClient.connect(address), version);
    }

    public RawClient wire() {
        return wire;
    }

    /** The first message of the handshake, in one record, which is not sent. */
    public byte[] hello() throws SSLException {
        return record();
    }

    /** Shakes hands to the end. */
    public TlsRecordClient shakeHands() throws IOException {
        engine.beginHandshake();
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> runTasks();
                case NEED_WRAP -> wire.send(record());
                case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> read();
                default -> {
                    return this;
                }
            }
        }
    }

    /** Reads the server's messages until there is something to send, and sends that. */
    public TlsRecordClient sendNextFlight() throws IOException {
        while (engine.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NEED_WRAP) {
            read();
            runTasks();
        }
        while (engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NEED_WRAP) {
            wire.send(record());
        }
        return this;
    }

    private void runTasks() {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    private void read() throws IOException {
        in.flip();
        Status status = engine.unwrap(in, plain.clear()).getStatus();
        in.compact();
        if (status == Status.BUFFER_UNDERFLOW) {
            int got = wire.reader().stream().read(in.array(), in.position(), in.remaining());
            if (got < 0) {
                throw new EOFException("the peer has ended");
            }
            in.position(in.position() + got);
        }
    }

    /** Sends another first message, once the handshake is done. */
    public void renegotiate() throws IOException {
        engine.beginHandshake();
        wire.send(record());
    }

    private byte[] record() throws SSLException {
        engine.wrap(NOTHING, out.clear());
        if (out.position() == 0) {
            throw new SSLException("the engine has no record to send");
        }
        return Arrays.copyOf(out.array(), out.position());
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}

package io.millrace.proxy.net.tls;

import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/** A client's engine and a server's that talk to each other in memory. Ownership: both engines, which {@link #close} releases. */
final class EnginePair implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 17;
    private static final int MAX_STEPS = 200;

    final SSLEngine client;
    final SSLEngine server;
    private final ByteBuffer toServer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer toClient = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer serverGot = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ByteBuffer clientGot = ByteBuffer.allocateDirect(BUFFER_BYTES);

    EnginePair(SSLEngine client, SSLEngine server) {
        this.client = client;
        this.server = server;
        client.setUseClientMode(true);
    }

    /** Shakes hands, then sends a byte each way, so that what TLS 1.3 tells later has arrived as well. */
    EnginePair connect() throws SSLException {
        shakeHands();
        pass(server, toClient, client, clientGot);
        pass(client, toServer, server, serverGot);
        return this;
    }

    /** As {@link #connect}; releases the engines where that fails. */
    EnginePair connected() throws SSLException {
        try {
            return connect();
        } catch (SSLException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    void shakeHands() throws SSLException {
        client.beginHandshake();
        server.beginHandshake();
        for (int step = 0; step < MAX_STEPS; step++) {
            boolean moved = advance(client, toServer, toClient, clientGot);
            moved |= advance(server, toClient, toServer, serverGot);
            if (!moved && isDone(client) && isDone(server)) {
                return;
            }
            if (!moved) {
                throw new SSLException("the handshake stands still: " + client.getHandshakeStatus() + ", "
                        + server.getHandshakeStatus());
            }
        }
        throw new SSLException("the handshake does not end");
    }

    private static boolean isDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING;
    }

    private static boolean advance(SSLEngine engine, ByteBuffer out, ByteBuffer in, ByteBuffer got)
            throws SSLException {
        boolean moved = false;
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
            moved = true;
        }
        if (in.position() > 0) {
            in.flip();
            moved |= engine.unwrap(in, got).bytesConsumed() > 0;
            in.compact();
        }
        // BoringSSL's last words of a handshake wait to be fetched, and its status does not say so.
        if (engine instanceof ReferenceCountedOpenSslEngine
                || engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            moved |= engine.wrap(ByteBuffer.allocate(0), out).bytesProduced() > 0;
        }
        return moved;
    }

    private static void pass(SSLEngine from, ByteBuffer wire, SSLEngine to, ByteBuffer got) throws SSLException {
        from.wrap(ByteBuffer.wrap(new byte[] {'x'}), wire);
        wire.flip();
        int before = got.position();
        while (wire.hasRemaining() && got.position() == before) {
            SSLEngineResult result = to.unwrap(wire, got);
            if (result.bytesConsumed() == 0 && result.bytesProduced() == 0) {
                throw new SSLException("a record is not taken: " + result);
            }
        }
        wire.compact();
        if (got.position() != before + 1) {
            throw new SSLException("a byte has not arrived");
        }
    }

    /** Whether the server took the client's ticket; BoringSSL only. */
    boolean resumed() {
        return SSL.isSessionReused(((ReferenceCountedOpenSslEngine) server).sslPointer());
    }

    @Override
    public void close() {
        ReferenceCountUtil.release(client);
        ReferenceCountUtil.release(server);
    }
}

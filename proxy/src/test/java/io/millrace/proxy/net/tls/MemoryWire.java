package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.MemorySocket;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayOutputStream;
import javax.net.ssl.SSLEngine;

/**
 * A client and a server that speak TLS over memory, on one worker: what one writes reaches the other when the test says so, in
 * pieces of any size. Threading: the worker.
 */
final class MemoryWire {

    /** One of them, with what is on its way to it. */
    static final class Side {
        final MemorySocket lower = new MemorySocket();
        final HandshakeEnd handshake;
        final TlsSocket socket;
        private final Worker worker;
        private final ByteArrayOutputStream coming = new ByteArrayOutputStream();
        private int writes;
        private Side peer;
        private boolean endTold;

        private Side(Worker worker, SSLEngine engine, HandshakeEnd handshake) {
            this.worker = worker;
            this.handshake = handshake;
            lower.begin(true);
            socket = new TlsSocket(worker, lower, engine, handshake);
        }

        /** Takes what this side has written since, and has it on its way. */
        void collect() {
            byte[] sent = lower.takeSent();
            if (sent.length > 0) {
                writes++;
                peer.coming.writeBytes(sent);
            }
        }

        int coming() {
            return coming.size();
        }

        /** Adds bytes to those on their way that the peer has not written. */
        void smuggle(byte[] bytes) {
            coming.writeBytes(bytes);
        }

        /** Lets up to {@code bytes} of what is on its way arrive, in one turn; nothing while the socket below is paused. */
        void arrive(int bytes) {
            if (!lower.reading() || !lower.open()) {
                return;
            }
            byte[] all = coming.toByteArray();
            int count = Math.min(bytes, all.length);
            if (count > 0) {
                coming.reset();
                coming.write(all, count, all.length - count);
                ByteBuf in = worker.allocator().directBuffer(count).writeBytes(all, 0, count);
                try {
                    socket.onData(in);
                } finally {
                    in.release();
                }
                socket.onTurnEnd();
            } else if (peer.lower.outputEnded() && !endTold) {
                endTold = true;
                socket.onInputEnd();
            }
        }
    }

    final Side client;
    final Side server;

    MemoryWire(Worker worker, SSLEngine clientEngine, SSLEngine serverEngine) {
        this(worker, clientEngine, serverEngine, new HandshakeEnd());
    }

    MemoryWire(Worker worker, SSLEngine clientEngine, SSLEngine serverEngine, HandshakeEnd atServer) {
        client = new Side(worker, clientEngine, new HandshakeEnd());
        server = new Side(worker, serverEngine, atServer);
        client.peer = server;
        server.peer = client;
        client.socket.startHandshake();
    }

    /** Moves what is on its way, all of it at once, until nothing moves any more. */
    void settle() {
        int before;
        int written;
        do {
            written = client.writes + server.writes;
            client.collect();
            server.collect();
            before = client.coming() + server.coming();
            client.arrive(Integer.MAX_VALUE);
            server.arrive(Integer.MAX_VALUE);
        } while (client.coming() + server.coming() != before || client.writes + server.writes != written);
    }

    void close() {
        client.socket.close();
        server.socket.close();
        client.socket.onClosed();
        server.socket.onClosed();
    }
}

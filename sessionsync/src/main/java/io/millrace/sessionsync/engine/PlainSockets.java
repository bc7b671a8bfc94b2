package io.millrace.sessionsync.engine;

import java.io.IOException;
import java.net.ConnectException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import org.jspecify.annotations.NullMarked;

/** The sockets of a cluster without TLS. They close a connection before its first byte unless the peer is admitted. */
@NullMarked
final class PlainSockets {

    private final PlainPeers peers;
    private final EngineCounters counters;

    PlainSockets(PlainPeers peers, EngineCounters counters) {
        this.peers = peers;
        this.counters = counters;
    }

    Socket client() {
        return new Socket() {
            @Override
            public void connect(SocketAddress peer, int timeoutMillis) throws IOException {
                super.connect(peer, timeoutMillis);
                if (!admitOrClose(this, false)) {
                    throw new ConnectException(peer + " may not be a member of this cluster");
                }
            }
        };
    }

    ServerSocket server() throws IOException {
        return new PausingServerSocket() {
            @Override
            public Socket accept() throws IOException {
                while (true) {
                    Socket connection = super.accept();
                    if (admitOrClose(connection, true)) {
                        return connection;
                    }
                }
            }
        };
    }

    private boolean admitOrClose(Socket connection, boolean accepted) throws IOException {
        try {
            if (peers.admits(connection, accepted)) {
                return true;
            }
            counters.strangersRefused.increment();
        } catch (IOException unidentified) {
            // Not counted: a starting member closes its first connection at once, see Presence.
        }
        connection.close();
        return false;
    }
}

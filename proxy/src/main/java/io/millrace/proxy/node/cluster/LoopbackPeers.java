package io.millrace.proxy.node.cluster;

import io.millrace.proxy.net.socket.SocketOwner;
import io.millrace.proxy.net.socket.TrustedUsers;
import io.millrace.sessionsync.engine.PlainPeers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Limits a cluster without TLS to the processes of the {@link TrustedUsers}, because a member can steer every node. */
@NullMarked
final class LoopbackPeers implements PlainPeers {
    private static final Logger LOG = LoggerFactory.getLogger(LoopbackPeers.class);

    private final AtomicBoolean logged = new AtomicBoolean();

    @Override
    public boolean admits(Socket connection, boolean accepted) throws IOException {
        if (!TrustedUsers.ENFORCED) {
            return true;
        }
        InetSocketAddress peer = (InetSocketAddress) connection.getRemoteSocketAddress();
        // A connection has no owner until it is accepted, so an outgoing one is judged by the listening socket.
        OptionalLong owner = accepted
                ? SocketOwner.ofConnection(peer, (InetSocketAddress) connection.getLocalSocketAddress())
                : SocketOwner.ofListener(peer);
        long uid = owner.orElseThrow(() -> new SocketException(peer + " has no open socket on this machine"));
        boolean trusted = TrustedUsers.ofThisProcess().include(uid);
        if (!trusted && !logged.getAndSet(true)) {
            LOG.warn(
                    "cluster: refused a peer of uid {} (expected: the node's user or root; for other users, set cluster.tls)",
                    uid);
        }
        return trusted;
    }
}

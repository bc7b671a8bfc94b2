package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The QUIC side of one worker's UDP socket. Netty's codec cannot choose a source address or change its limits, so there
 * is a {@link QuicServer} for each local address, and a new one when the limits change.
 *
 * <p>Threading: its worker. Limits: {@value #MAX_ADDRESSES} local addresses with connections.
 */
@NullMarked
public final class QuicPort {
    private static final int MAX_ADDRESSES = 256;

    private final QuicRouter router;
    private final QuicWorker shared;
    private final QuicAcceptor acceptor;
    private final Map<InetSocketAddress, QuicServer> current = new HashMap<>();

    /** Those with earlier limits. Each closes with its last connection. */
    private final List<QuicServer> retired = new ArrayList<>();

    public QuicPort(QuicRouter router, Worker worker, QuicAcceptor acceptor) {
        this.router = router;
        this.shared = router.of(worker);
        this.acceptor = acceptor;
    }

    /** The datagram remains the caller's, and may be changed. */
    public void receive(InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        if (router.route(shared, from, to, datagram)) {
            return;
        }
        if (PacketHeader.needsVersionNegotiation(datagram)) {
            negotiateVersion(from, to, datagram);
            return;
        }
        int tokenLength = PacketHeader.tokenLengthIndex(datagram);
        QuicServer server = tokenLength == PacketHeader.NONE ? null : serverFor(to);
        if (server == null) {
            acceptor.onDropped();
        } else if (datagram.getByte(tokenLength) == 0) {
            server.receive(from, datagram);
        } else {
            // After a Retry of ours it would have our connection ID, so its token is from another server.
            server.retry(from, datagram.setByte(tokenLength, 0));
        }
    }

    private void negotiateVersion(InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        if (!acceptor.admits(from)) {
            return;
        }
        ByteBuf reply = shared.worker.allocator().directBuffer();
        try {
            PacketHeader.writeVersionNegotiation(datagram, reply);
            acceptor.send(reply, to, from);
        } finally {
            reply.release();
        }
    }

    private @Nullable QuicServer serverFor(InetSocketAddress local) {
        QuicLimits limits = acceptor.limits();
        QuicServer known = current.get(local);
        if (known != null && known.limits().equals(limits)) {
            return known;
        }
        if (known != null) {
            retired.removeIf(QuicServer::closed);
            retired.add(known);
            known.retire();
        } else if (current.size() >= MAX_ADDRESSES && !current.values().removeIf(QuicServer::closeIfIdle)) {
            return null;
        }
        QuicServer server = new QuicServer(router, shared, acceptor, local, limits);
        current.put(local, server);
        return server;
    }

    /** Closes all connections. */
    public void close() {
        current.values().forEach(QuicServer::close);
        current.clear();
        retired.forEach(QuicServer::close);
        retired.clear();
    }
}

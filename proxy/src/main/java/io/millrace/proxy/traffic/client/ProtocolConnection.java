package io.millrace.proxy.traffic.client;

import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;

/**
 * A client's connection that speaks its protocol: from its first byte on, or after steps that somebody else has taken.
 *
 * <p>Threading: its worker.
 */
public abstract class ProtocolConnection extends DownstreamConnection {

    protected ProtocolConnection(ConnectionOwner owner, Worker worker) {
        super(owner, worker);
    }

    protected ProtocolConnection(ConnectionOwner owner, Worker worker, long ageNanos) {
        super(owner, worker, ageNanos);
    }

    /**
     * How it stands.
     *
     * @param endpointOrNull host and port of the one that it has to do with now
     */
    protected final ConnectionStatus status(Client client, TcpSocket socket, String endpointOrNull) {
        TcpCounts counts = socket.counts();
        return new ConnectionStatus(
                owner().name(), client.toString(), endpointOrNull, ageNanos(), counts.received(), counts.sent());
    }

    /**
     * Begins on its socket, which has begun already: makes itself the handler before all else, then reads as it likes. Bytes that
     * were read before may follow as data in the same turn.
     *
     * @param client who it is, by all that the steps before have found out
     */
    public abstract void takeOver(Client client);
}

package io.millrace.proxy.traffic.client;

import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** A listener's current rules on who may connect, for a connection that is open already. Threading: its worker. */
@NullMarked
public interface ClientGate {

    /** Whether the client could connect now. If not, the reason is logged. */
    boolean stillAdmits(Worker worker, Client client);

    /** As {@link Networks#excludesBehind}, for the listener's access list. */
    boolean deniesBehind(Client proxy, InetAddress realClient);

    /** Whether the connection's listener would no longer let its client connect. */
    static boolean rejects(DownstreamConnection connection, Worker worker, Client client) {
        return connection.owner().address() instanceof ClientGate gate && !gate.stillAdmits(worker, client);
    }

    /** Whether the connection's listener now denies a client for whom the connection carries a tunnel. */
    static boolean rejectsBehind(DownstreamConnection connection, Client proxy, InetAddress realClient) {
        return connection.owner().address() instanceof ClientGate gate && gate.deniesBehind(proxy, realClient);
    }
}

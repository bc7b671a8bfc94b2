package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.l4.TcpDownstream;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One address of one listener, which owns the connections accepted there. They follow the listener's settings only
 * until it gives up the address, because later settings are meant for the clients of other addresses.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class ListenerAddress implements ConnectionOwner, ClientGate, TcpDownstream.Router {

    private final Listener listener;
    private volatile @Nullable ListenerSettings frozen;

    final Supplier<HttpSettings> httpSettings = () -> ((ListenerSettings.Http) settings()).http();

    public ListenerAddress(Listener listener) {
        this.listener = listener;
    }

    @Override
    public String name() {
        return listener.name();
    }

    @Override
    public Listener listener() {
        return listener;
    }

    public ListenerSettings settings() {
        // In this order: whoever sees the next configuration also sees the freeze that preceded it.
        ListenerSettings current = listener.settings();
        ListenerSettings last = frozen;
        return last == null ? current : last;
    }

    @Override
    public boolean stillAdmits(Worker worker, Client client) {
        return listener.stillAdmits(worker, client, settings().entrance());
    }

    @Override
    public boolean deniesBehind(Client proxy, InetAddress realClient) {
        return settings().entrance().deniesBehind(proxy, realClient);
    }

    @Override
    public List<PoolRef> pools(Client client, @Nullable String serverName) {
        ListenerSettings settings = settings();
        ServerNames names = settings.entrance().names();
        if (names != null) {
            ServerNames.Target route =
                    names.routeOrNull(serverName, client.address().getAddress());
            return route == null ? List.of() : route.pools().pools();
        }
        return settings instanceof ListenerSettings.Tcp tcp
                ? List.of(tcp.tcp().route().pool())
                : List.of();
    }

    boolean waitsWhenFull() {
        return settings().whenFull() == WhenFull.WAIT;
    }

    /** Keeps the current settings. Must precede the switch to a configuration that takes this address away. */
    public void freeze() {
        frozen = listener.settings();
    }

    /** Undoes {@link #freeze} if that switch does not happen. */
    public void unfreeze() {
        frozen = null;
    }

    /** As {@link Listener#newConnection}. */
    ProtocolConnection newConnection(Worker worker, TcpSocket socket, @Nullable PoolRoute route) {
        return listener.newConnection(this, worker, socket, route);
    }

    @Override
    public void onConnectionEnded(Worker worker, DownstreamConnection connection) {
        listener.onConnectionEnded(worker, connection);
    }
}

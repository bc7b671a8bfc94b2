package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.http.ActiveRoutes;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.l4.TcpDownstream;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An address that a listener has bound. It owns the clients that wait there, the connections that were accepted or
 * moved there, and their count. The listener supplies settings and metrics.
 *
 * <p>Its connections follow the listener's settings only until that gives up the address, because later settings are
 * meant for the clients of other addresses.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class BoundAddress implements ConnectionOwner, ClientGate, ActiveRoutes, TcpDownstream.Router {

    /* Connections can outlast CLOSED, and count until they end. */
    private enum State {
        ACCEPTING,
        /** The configuration lacks it, and its socket stays open for the clients that wait. */
        DRAINING,
        CLOSED
    }

    private final Listener listener;
    private final AtomicInteger open = new AtomicInteger();
    private volatile State state = State.ACCEPTING;
    private volatile @Nullable ListenerSettings frozen;

    /** The address that new clients have reached instead, since its listener gave it up; null for none. */
    private volatile @Nullable BoundAddress heir;

    /** The listener whose {@code max-connections} its count is part of. */
    private volatile Listener countedBy;

    final Supplier<HttpSettings> httpSettings = () -> ((ListenerSettings.Http) settings()).http();

    /** It counts for its listener after {@link #countFor}. */
    public BoundAddress(Listener listener) {
        this.listener = listener;
        this.countedBy = listener;
    }

    @Override
    public String name() {
        return listener.name();
    }

    public Listener listener() {
        return listener;
    }

    // ---- its life

    /** Keeps the current settings. Must precede the switch to a configuration that takes this address away. */
    public void freeze() {
        frozen = listener.settings();
    }

    /** Undoes {@link #freeze} if that switch does not happen. */
    public void unfreeze() {
        frozen = null;
    }

    /** The configuration no longer has it. */
    public void drain() {
        state = State.DRAINING;
    }

    public void heir(BoundAddress next) {
        heir = next;
    }

    /** No socket accepts for it any more. */
    public void close() {
        state = State.CLOSED;
    }

    public boolean accepting() {
        return state == State.ACCEPTING;
    }

    boolean finished() {
        return state == State.CLOSED && open.get() == 0;
    }

    // ---- its count

    /** Makes its connections count for this listener: its own, or the one that has replaced that. */
    public void countFor(Listener next) {
        next.count(this);
        countedBy = next;
    }

    int open() {
        return open.get();
    }

    private void count(int change) {
        open.addAndGet(change);
        listener.ownOpen.addAndGet(change);
    }

    /** Takes a slot if the listener and the node have one. */
    boolean tryEnter() {
        Listener counting = countedBy;
        int limit = counting.settings().maxConnections();
        // Two addresses may race for the last slot. Both then step back and look again.
        while (limit == 0 || counting.open() < limit) {
            count(1);
            boolean fits = limit == 0 || counting.open() <= limit;
            if (fits && listener.admission().tryEnter()) {
                return true;
            }
            count(-1);
            if (fits) {
                break;
            }
        }
        return false;
    }

    /** Takes a slot, even above the limits. */
    void enter() {
        count(1);
        listener.admission().enter();
    }

    void leave() {
        count(-1);
        listener.admission().leave();
    }

    @Override
    public void onConnectionEnded(Worker worker, DownstreamConnection connection) {
        worker.connections().remove(connection);
        leave();
    }

    // ---- its settings

    public ListenerSettings settings() {
        // In this order: whoever sees the next configuration also sees the freeze that preceded it.
        ListenerSettings current = listener.settings();
        ListenerSettings last = frozen;
        return last == null ? current : last;
    }

    /** The stand-in for a listener that an upgrade has removed has no settings. */
    EntranceSettings entrance() {
        ListenerSettings settings = settings();
        return settings == null ? EntranceSettings.NONE : settings.entrance();
    }

    boolean waitsWhenFull() {
        return settings().whenFull() == WhenFull.WAIT;
    }

    @Override
    public boolean stillAdmits(Worker worker, Client client) {
        return listener.stillAdmits(worker, client, entrance());
    }

    @Override
    public boolean deniesBehind(Client proxy, InetAddress realClient) {
        return entrance().deniesBehind(proxy, realClient);
    }

    private ListenerSettings latestSettings() {
        BoundAddress latest = this;
        for (BoundAddress next = heir; next != null; next = next.heir) {
            latest = next;
        }
        return latest.settings();
    }

    @Override
    public HttpSettings activeSettings() {
        return latestSettings() instanceof ListenerSettings.Http http ? http.http() : httpSettings.get();
    }

    @Override
    public List<PoolRef> pools(Client client, @Nullable String serverName) {
        ListenerSettings settings = latestSettings();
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
}

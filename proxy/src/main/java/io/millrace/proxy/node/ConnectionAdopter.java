package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.IdleHttp;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.listener.Admission;
import io.millrace.proxy.traffic.listener.BoundAddress;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.upgrade.MovedRelay;
import io.millrace.proxy.traffic.upgrade.MovedRelay.RelayBinding;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the connections of another process to the workers, under the listeners, pools and endpoints of the same names.
 * A relay whose listener, address, pool or endpoint is gone goes on as it would after a reload that removed them.
 *
 * <p>Threading: one thread at a time, no worker. Limits: one stand-in for each listener and endpoint of the old
 * process.
 */
@NullMarked
final class ConnectionAdopter {

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionAdopter.class);

    /** Nothing connects to a stand-in, so only its name and address matter. */
    private static final Endpoint.Way PLAIN =
            new Endpoint.Way(new UpstreamConfig(null, UpstreamProtocol.H1, null, SendProxy.OFF), null);

    /** The name that the Kubernetes controller gives to a passthrough route of an Ingress, whole or shortened. */
    private static final Pattern INGRESS_ROUTE = Pattern.compile("ingress[.].+_(tls[0-9]+|[0-9a-f]{20})");

    private final Workers workers;
    private final Admission admission;
    private final NodeListeners listeners;
    private final Supplier<InForce> inForce;
    private final Supplier<Snapshot> snapshot;
    private final Map<String, Listener> removedListeners = new HashMap<>();
    private final Map<List<Listener>, BoundAddress> removedAddresses = new ConcurrentHashMap<>();
    private final Map<Endpoint.Identity, Endpoint> removedEndpoints = new HashMap<>();
    private final Tally removedRoutes = new Tally();
    private int turn;

    ConnectionAdopter(
            Workers workers,
            Admission admission,
            NodeListeners listeners,
            Supplier<InForce> inForce,
            Supplier<Snapshot> snapshot) {
        this.workers = workers;
        this.admission = admission;
        this.listeners = listeners;
        this.inForce = inForce;
        this.snapshot = snapshot;
    }

    /** Waits for the workers, so that the sender does not stall more connections than they can take. */
    void adopt(List<DetachedConnection> batch) {
        List<Future<?>> running = new ArrayList<>();
        for (DetachedConnection connection : batch) {
            turn = (turn + 1) % workers.count();
            Worker worker = workers.all().get(turn);
            if (connection instanceof Relayed relayed) {
                RelayBinding binding = bind(relayed);
                running.add(worker.submit(() -> adoptRelay(worker, binding, relayed)));
            } else if (connection instanceof IdleHttp idle) {
                running.add(worker.submit(() -> adoptIdle(worker, idle)));
            }
        }
        for (Future<?> each : running) {
            if (!each.awaitUninterruptibly().isSuccess()) {
                LOG.error("a moved connection is lost after an internal error", each.cause());
            }
        }
    }

    private void adoptRelay(Worker worker, RelayBinding binding, Relayed relayed) {
        TcpSocket client = Sockets.adopt(worker, relayed.state().client());
        BoundAddress address = addressOf(client, binding.listener());
        MovedRelay relay = new MovedRelay(worker, address, client, binding, relayed);
        // The old process has not heard of the latest bans.
        if (!relay.begin() || (worker.hasBans() && relay.disconnect(ConnectionFilter.ofClients(worker::bans)) > 0)) {
            return;
        }
        if (relayed.tunnel() == null
                && binding.listener().protocol() != Protocol.HTTPS
                && INGRESS_ROUTE.matcher(relayed.target().route()).matches()) {
            // Without its https listener, no later guard could end this passthrough.
            relay.abort();
        } else if (!address.accepting()) {
            relay.drain();
        }
    }

    private void adoptIdle(Worker worker, IdleHttp idle) {
        TcpSocket socket = Sockets.adopt(worker, idle.socket());
        BoundAddress address =
                listeners.covering(Sockets.acceptedAt(socket), idle.accepted().listener());
        if (address == null || address.listener().protocol() != Protocol.HTTP) {
            socket.close();
        } else {
            address.listener().adoptIdle(address, worker, socket, idle);
        }
    }

    private RelayBinding bind(Relayed relayed) {
        String name = relayed.accepted().listener();
        Listener listener = listenerNamed(name, relayed.tunnel() != null);
        if (listener == null) {
            listener = removedListeners.computeIfAbsent(
                    name, unseen -> new Listener(name, Protocol.TCP, Map::of, admission, List.of()));
        }
        RelayTarget target = relayed.target();
        Snapshot current = snapshot.get();
        Tally route = current.told().tallies().ofOrNull(name, target.route());
        Pool pool = current.pools().namedOrNull(target.pool());
        return new RelayBinding(listener, route == null ? removedRoutes : route, pool, endpoint(pool, target));
    }

    private @Nullable Listener listenerNamed(String name, boolean http) {
        for (BoundListener each : inForce.get().listeners()) {
            Protocol protocol = each.config().protocol();
            boolean fits = http
                    ? protocol == Protocol.HTTP
                    : protocol == Protocol.TCP || protocol == Protocol.TLS_PASSTHROUGH || protocol == Protocol.HTTPS;
            if (fits && each.config().name().equals(name)) {
                return each.listener();
            }
        }
        return null;
    }

    /** A closed stand-in if the listener has lost the address. That counts for the listener that has replaced it. */
    private BoundAddress addressOf(TcpSocket client, Listener listener) {
        BoundAddress found = listeners.covering(Sockets.acceptedAt(client), listener.name());
        if (found != null && found.listener().equals(listener)) {
            return found;
        }
        Listener counting = found != null && listener.settings() == null ? found.listener() : listener;
        BoundAddress standIn = removedAddresses.computeIfAbsent(List.of(listener, counting), _ -> {
            BoundAddress lost = new BoundAddress(listener);
            lost.freeze();
            lost.close();
            return lost;
        });
        standIn.countFor(counting);
        return standIn;
    }

    private Endpoint endpoint(@Nullable Pool pool, RelayTarget target) {
        if (pool != null) {
            pool.counters().outcomes().touch();
        }
        for (Endpoint each : pool == null ? List.<Endpoint>of() : pool.endpoints()) {
            if (each.address().equals(target.address())
                    && each.identity().zone().equals(target.zone())) {
                return each;
            }
        }
        return removedEndpoints.computeIfAbsent(
                new Endpoint.Identity(target.pool(), target.zone(), target.address(), PLAIN),
                identity -> new Endpoint(identity, workers.count()));
    }
}

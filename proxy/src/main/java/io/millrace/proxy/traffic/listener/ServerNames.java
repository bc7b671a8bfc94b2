package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.net.tls.hello.Alert;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.l4.RoutedRelay;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The pools of a listener by the names that clients ask for before anything is encrypted.
 *
 * <p>Threading: immutable. Why: the table of HTTP, so that a host means the same to all listeners; a client that says no name is one
 * for the routes without host.
 *
 * @param routes by host and source alone
 * @param silentRefusals whether a refused client is disconnected without an alert
 * @param passthroughHosts https only: a host that is passed through, by the label of its route and by the name of its pool
 * @param readsHello false for tcp and udp, whose clients send no name
 */
public record ServerNames(
        RouteTable<Target> routes, boolean silentRefusals, Map<String, String> passthroughHosts, boolean readsHello) {

    /** Where a route leads. */
    public record Target(String label, Tally tally, ConnectionAction.Chooser pools) {}

    private static final byte[] NO_NAME = new byte[0];

    /** The action of a listener whose route has no match; null if it has no route. */
    public ConnectionAction.Chooser unconditionalOrNull() {
        Target route = routeOrNull(null, InetAddress.getLoopbackAddress());
        return route == null ? null : route.pools();
    }

    /** Null where no route is for the name. */
    Target routeOrNull(String serverNameOrNull, InetAddress client) {
        byte[] name = serverNameOrNull == null ? NO_NAME : serverNameOrNull.getBytes(StandardCharsets.US_ASCII);
        RouteRequest request = new RouteRequest() {
            @Override
            public byte[] source() {
                return client.getAddress();
            }
        };
        return routes.match(request.set(name, 0, name.length, 0, 0));
    }

    /**
     * Whether the relay's route or pool is still passed through for its client. Either shows that its namespace has no guard
     * against that client. The SNI name does not matter, since the client can send any Host header.
     */
    boolean passesThrough(RoutedRelay relay) {
        String host = passthroughHosts.getOrDefault(relay.routeLabel(), passthroughHosts.get(relay.poolName()));
        return host != null && routeOrNull(host, relay.client().address().getAddress()) != null;
    }

    /** Settles the pool of a connection, or refuses it. Returns whether it goes on. */
    boolean choose(Entrance entrance, ClientHello hello) {
        String name = hello.serverNameOrNull();
        Target route = routeOrNull(name, entrance.client().address().getAddress());
        if (route == null) {
            String reason = name == null ? "no route for a client that says no name" : "no route for the name " + name;
            Greeting.refuse(entrance, EntranceFailure.UNKNOWN_NAME, reason, Alert.UNRECOGNIZED_NAME);
            return false;
        }
        Pool pool = route.pools().pool(entrance.client());
        if (pool == null) {
            Greeting.refuse(
                    entrance, EntranceFailure.ROUTE_REFUSED, "refused by route " + route.label(), Alert.INTERNAL_ERROR);
            return false;
        }
        entrance.route(new PoolRoute(route.label(), pool.ref(), route.tally(), name));
        return true;
    }
}

package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.EndpointAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The rules for endpoints without a port. Most of them tell such an endpoint from one whose port was forgotten. */
@NullMarked
final class PortlessChecks {

    private PortlessChecks() {}

    static void check(List<Located<Values>> listeners, List<Located<Values>> pools, Reading reading) {
        Map<String, List<Values>> users = null;
        for (Located<Values> pool : pools) {
            List<Values> portless = PoolSpec.endpoints(pool.value()).stream()
                    .map(Located::value)
                    .filter(PortlessChecks::lacksPort)
                    .toList();
            if (!portless.isEmpty()) {
                users = users == null ? listenersByPool(listeners) : users;
                checkPool(
                        pool.value(), portless, users.getOrDefault(pool.value().of(PoolSpec.NAME), List.of()), reading);
            }
        }
    }

    private static boolean lacksPort(Values endpoint) {
        InetSocketAddress address = endpoint.of(PoolSpec.ADDRESS);
        return address != null && EndpointAddress.lacksPort(address);
    }

    private static Map<String, List<Values>> listenersByPool(List<Located<Values>> listeners) {
        Map<String, List<Values>> users = new HashMap<>();
        for (Located<Values> listener : listeners) {
            ConfigSpec.poolsOf(listener.value())
                    .map(Located::value)
                    .distinct()
                    .forEach(pool ->
                            users.computeIfAbsent(pool, _ -> new ArrayList<>()).add(listener.value()));
        }
        return users;
    }

    private static void checkPool(Values pool, List<Values> portless, List<Values> listeners, Reading reading) {
        List<Located<InetSocketAddress>> written = listeners.stream()
                .flatMap(listener -> listener.items(ListenerSpec.BIND).stream())
                .toList();
        List<InetSocketAddress> binds =
                CrossChecks.present(written).stream().map(Located::value).toList();
        if (binds.size() < written.size()) {
            return;
        }
        String obstacle = obstacle(pool, portless, listeners, binds);
        List<InetAddress> hosts =
                binds.stream().map(InetSocketAddress::getAddress).distinct().toList();
        for (Values endpoint : portless) {
            Located<InetSocketAddress> address = endpoint.located(PoolSpec.ADDRESS);
            String text = reading.quotable(address.spot(), EndpointAddress.text(address.value()));
            if (obstacle != null) {
                String expected = "a port, as in " + text + ":80; " + obstacle;
                reading.refuse(address.spot(), new Refused("no port in", expected), text);
            } else if (hosts.stream().anyMatch(host -> reaches(address.value().getAddress(), host))) {
                String expected = "a port, or an address that the listener does not bind";
                reading.refuse(address.spot(), new Refused("the listener would connect to itself at", expected), text);
            }
        }
        if (obstacle == null) {
            checkHealthCheck(pool, portless, reading);
        }
    }

    /** Why the pool's endpoints need ports; null if they do not. */
    private static @Nullable String obstacle(
            Values pool, List<Values> portless, List<Values> listeners, List<InetSocketAddress> binds) {
        for (Values listener : listeners) {
            Protocol protocol = listener.of(ListenerSpec.PROTOCOL);
            if (protocol != null && protocol.speaksHttp()) {
                return "the " + protocol.word() + " listener " + listener.of(ListenerSpec.NAME) + " needs one";
            }
        }
        if (binds.stream().anyMatch(bind -> bind.getPort() == 0)) {
            return "a listener on port 0 or on a Unix socket has none to pass on";
        }
        if (binds.stream().map(InetSocketAddress::getPort).distinct().limit(2).count() < 2) {
            return "it can be left out only if the pool's listeners have several ports";
        }
        if (PoolSpec.discovers(pool)) {
            return "discovered endpoints have ports, so all in this pool need one";
        }
        boolean mixed =
                CrossChecks.said(PoolSpec.endpoints(pool), PoolSpec.ADDRESS).size() > portless.size();
        return mixed ? "other endpoints of the pool have one" : null;
    }

    /** {@code endpoint} is null for a host name. */
    private static boolean reaches(@Nullable InetAddress endpoint, InetAddress bound) {
        return endpoint != null
                && (endpoint.equals(bound)
                        || (bound.isAnyLocalAddress()
                                && endpoint.isLoopbackAddress()
                                && (bound instanceof Inet6Address || !(endpoint instanceof Inet6Address))));
    }

    private static void checkHealthCheck(Values pool, List<Values> portless, Reading reading) {
        Values check = pool.of(PoolSpec.HEALTH_CHECK);
        CheckType type = check == null ? null : check.of(ProbeSpec.TYPE);
        if (!pool.says(PoolSpec.HEALTH_CHECK)
                && ConnectionPolicySpec.closeOn(pool).contains(CloseOn.FAILBACK)) {
            // Trial connects would go to the port that failed last, which may be closed for good.
            reading.refuse(
                    portless.getFirst().located(PoolSpec.ADDRESS).spot(),
                    "close-on: failback needs a health-check to notice the return of an endpoint without a port");
        } else if (!pool.says(PoolSpec.HEALTH_CHECK) && portless.size() > 1) {
            reading.warn(
                    portless.getFirst().located(PoolSpec.ADDRESS).spot(),
                    "a closed port of a range does not count against an endpoint without a port;"
                            + " add a health-check, which notices a stopped server");
        } else if (check != null
                && type != null
                && type != CheckType.ICMP
                && type != CheckType.COMMAND
                && !check.says(HealthCheckSpec.PORT)
                && !portless.stream().allMatch(endpoint -> endpoint.says(CheckPortSpec.CHECK_PORT))) {
            reading.refuse(
                    pool.located(PoolSpec.HEALTH_CHECK).spot(),
                    "no port to check, because the endpoints have none (expected: health-check.port, or check-port"
                            + " on each endpoint)");
        }
    }
}

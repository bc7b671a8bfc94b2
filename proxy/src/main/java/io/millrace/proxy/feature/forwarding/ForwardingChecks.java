package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.spec.PoolSpec;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.KeyOn;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Refuses what a file says and the kernel cannot do. Defaults, and settings that are switched off, always pass. */
@NullMarked
final class ForwardingChecks {
    private static final String NO_LIMITS = "the kernel does not limit or queue flows";
    private static final String NO_SOCKETS = "the client connects to the endpoint, and the node only passes packets";
    private static final String NO_LOAD = "the kernel picks by a hash and does not know the load";

    // Keys, separated by spaces, and why they cannot apply.
    private static final Map<String, String> OF_LISTENER = Map.of(
            "max-connections when-full connection-limit bandwidth-group udp.max-flows udp.max-flows-per-source",
            NO_LIMITS,
            "limits.buffer proxy-protocol tcp-keepalive",
            NO_SOCKETS,
            "udp.responses udp.requests",
            "the kernel does not count the datagrams of a flow",
            "access-log",
            "the process does not see every connection");
    private static final Map<String, String> OF_POOL = Map.of(
            "limits", NO_LIMITS,
            "hash.bounded-load", NO_LOAD,
            "tls proxy-protocol", NO_SOCKETS,
            "transparent", "endpoints see the client's address with direct, and the listener's with nat",
            "affinity.table.lifetime", "the kernel expires only idle sessions");
    private static final Map<String, String> OF_POOL_OR_ZONE =
            Map.of("via", "forwarded packets follow the host's routes");

    /** These do no harm to forwarded flows, so a pool may have them for its other listeners. */
    private static final Map<String, String> OF_UNSHARED_POOL = Map.of(
            "timeouts.connect timeouts.connect-budget connect-retry tcp-keepalive", NO_SOCKETS,
            "ejection", "the process does not see connections fail",
            "timeouts.response-head timeouts.tunnel-idle overload idle-connections retry-budget http2",
                    "it is for HTTP");

    private final Reading reading;
    private final Values listener;
    private final Mode mode;

    private ForwardingChecks(Values listener, Reading reading) {
        this.reading = reading;
        this.listener = listener;
        this.mode = listener.of(ForwardingSpec.KEY);
    }

    static void check(Values root, Reading reading) {
        List<Values> listeners = present(root.items(ConfigSpec.LISTENERS)).toList();
        int addresses = 0;
        for (Values listener :
                listeners.stream().filter(ForwardingSpec::forwards).toList()) {
            addresses += listener.items(ListenerSpec.BIND).size();
            new ForwardingChecks(listener, reading).listener(root, listeners, addresses);
        }
    }

    private void listener(Values root, List<Values> all, int addresses) {
        Located<Mode> key = listener.located(ForwardingSpec.KEY);
        Protocol protocol = listener.of(ListenerSpec.PROTOCOL);
        if (protocol != null && !protocol.hasOnePool()) {
            refuse(key, "the kernel does not read " + protocol.word(), "protocol tcp or udp");
            return;
        }
        if (addresses > ForwardingFeature.MAX_ADDRESSES) {
            refuse(
                    key,
                    "each address adds work for every packet",
                    "at most " + ForwardingFeature.MAX_ADDRESSES + " forwarded addresses in a file");
            return;
        }
        if (mode == Mode.NAT && isOn(root.at("ha.bgp"))) {
            refuse(key, "with ha.bgp, a reply can reach another node than its request", "forwarding: direct, ha.vrrp");
        }
        if (isOn(root.at("ha")) && !root.says(ConfigSpec.CLUSTER)) {
            reading.warn(
                    key.spot(),
                    "ha without a cluster copies no flows, so connections can break when the address moves; add a cluster section");
        }
        refuseKeys(listener, OF_LISTENER);
        Map<Service, Located<?>> services = new LinkedHashMap<>();
        for (Located<InetSocketAddress> bind : listener.items(ListenerSpec.BIND)) {
            if (bind.value() != null
                    && bind.value().getPort() != 0
                    && ForwardingFeature.canForward(bind.value().getAddress())) {
                services.put(new Service(mode, protocol == Protocol.TCP, bind.value()), bind);
            } else if (bind.value() != null) {
                refuse(
                        bind,
                        "the rules cannot use a wildcard, loopback, link-local, multicast or Unix address, or port 0",
                        "the IP address and port that clients use");
            }
        }
        present(root.items(ConfigSpec.POOLS))
                .filter(pool -> uses(listener, pool))
                .forEach(pool -> {
                    pool(pool, all.stream().anyMatch(other -> !ForwardingSpec.forwards(other) && uses(other, pool)));
                    endpoints(pool, services);
                });
    }

    private void pool(Values pool, boolean shared) {
        refuseKeys(pool, OF_POOL);
        refuseKeys(pool, shared ? Map.of() : OF_UNSHARED_POOL);
        Stream.concat(Stream.of(pool), present(PoolSpec.zones(pool)))
                .forEach(each -> refuseKeys(each, OF_POOL_OR_ZONE));
        if (value(pool, "balance") instanceof Balance balance
                && !balance.hashes()
                && balance != Balance.ROUND_ROBIN
                && balance != Balance.FIRST_AVAILABLE) {
            refuse(pool.at("balance"), NO_LOAD, "round-robin, maglev, rendezvous, first-available");
        }
        if (value(pool, "affinity.table.on") instanceof KeyOn<?> key && key.on() == TableConfig.On.FLOW) {
            refuseKeys(
                    pool,
                    shared
                            ? Map.of()
                            : Map.of(
                                    "affinity.table.idle affinity.table.size",
                                    "udp.idle-timeout ends the kernel's flows"));
            if (value(pool, "affinity.on-down") == AffinityConfig.OnDown.FAIL) {
                refuse(pool.at("affinity.on-down"), "a flow always leaves a failed endpoint", "a table on source");
            }
        } else if (value(pool, "affinity.table.size") instanceof Integer size && size > Ruleset.MAX_ELEMENTS) {
            refuse(pool.at("affinity.table.size"), "the kernel's table is smaller", "at most " + Ruleset.MAX_ELEMENTS);
        }
        if (value(pool, "close-on") instanceof List<?> events) {
            for (Object each : events) {
                if (each instanceof Located<?> event && event.value() == CloseOn.FAILBACK) {
                    refuse(
                            event,
                            "the kernel cannot delay new flows until the old ones have ended",
                            "down, maintenance");
                }
            }
        }
        if (!pool.says(PoolSpec.HEALTH_CHECK)) {
            reading.warn(
                    pool.located(PoolSpec.NAME).spot(),
                    "with kernel forwarding, only a health check notices a dead endpoint; add a health-check to this pool");
        }
    }

    private void endpoints(Values pool, Map<Service, Located<?>> services) {
        Map<Service, Located<?>> unserved = new HashMap<>(pool.at("discovery") == null ? services : Map.of());
        present(PoolSpec.zones(pool))
                .flatMap(zone -> present(zone.items(PoolSpec.ENDPOINTS)))
                .filter(endpoint -> endpoint.of(PoolSpec.ADDRESS) != null && !services.isEmpty())
                .map(endpoint -> endpoint.located(PoolSpec.ADDRESS))
                .forEach(address -> {
                    Predicate<Service> reaches = service -> service.obstacle(address.value()) == null;
                    unserved.keySet().removeIf(reaches);
                    if (EndpointAddress.lacksPort(address.value())) {
                        refuse(address, "the kernel balances each port by itself", "an endpoint with a port");
                    } else if (services.keySet().stream().noneMatch(reaches)) {
                        Service first = services.keySet().iterator().next();
                        refuse(address, "this endpoint " + first.obstacle(address.value()), first.expectedEndpoint());
                    }
                });
        // If no address has an endpoint, each endpoint has been refused already.
        if (unserved.size() < services.size()) {
            unserved.forEach((service, bind) -> refuse(
                    bind,
                    "the pool has no endpoint for this address",
                    "an endpoint with " + service.expectedEndpoint()));
        }
    }

    private void refuseKeys(Values section, Map<String, String> reasons) {
        reasons.forEach((keys, why) -> Stream.of(keys.split(" ", -1))
                .map(section::at)
                .filter(ForwardingChecks::isOn)
                .forEach(written -> refuse(written, why, "the key left out")));
    }

    private void refuse(Located<?> written, String why, String expected) {
        reading.refuse(
                written.spot(),
                "not possible with forwarding: %s on listener %s, because %s (expected: %s, or forwarding: relay)"
                        .formatted(mode.word(), listener.of(ListenerSpec.NAME), why, expected));
    }

    /** The words off and auto are read as null or 0. */
    private static boolean isOn(@Nullable Located<?> written) {
        return written != null
                && written.value() != null
                && !Set.<Object>of(false, 0, 0.0, SendProxy.OFF).contains(written.value());
    }

    private static @Nullable Object value(Values section, String path) {
        Located<?> written = section.at(path);
        return written == null ? null : written.value();
    }

    private static boolean uses(Values listener, Values pool) {
        return ConfigSpec.poolsOf(listener)
                .anyMatch(name -> name.value() != null && name.value().equals(pool.of(PoolSpec.NAME)));
    }

    private static Stream<Values> present(List<Located<Values>> items) {
        return items.stream().map(Located::value).filter(Objects::nonNull);
    }
}

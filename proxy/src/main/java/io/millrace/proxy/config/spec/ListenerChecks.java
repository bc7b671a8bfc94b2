package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The rules between the values of listeners, and between listeners and pools. */
final class ListenerChecks {
    private final Reading reading;
    private final ListenerTlsChecks tls;
    private final ListenerUdpChecks udp;
    private final Map<String, String> hashedOnRequests;
    private final Map<String, Recognition> recognitions;
    private final Set<String> poolNames = new LinkedHashSet<>();
    private final Map<InetSocketAddress, Map<InetSocketAddress, Spot>> bound = new HashMap<>();
    private final Map<InetSocketAddress, Map<InetSocketAddress, Spot>> boundForDatagrams = new HashMap<>();
    private long routesInAll;

    /**
     * @param tlsPools names of the pools whose endpoints are spoken to over TLS
     * @param proxyPools names of the pools that send PROXY headers of version 1
     * @param hashedOnRequests by the name of each pool that hashes on what only requests have: what that is
     * @param recognitions by what clients are recognised, by the name of their pool, where they are at all
     */
    ListenerChecks(
            Reading reading,
            List<Located<String>> poolNames,
            Set<String> tlsPools,
            Set<String> proxyPools,
            Map<String, String> hashedOnRequests,
            Map<String, Recognition> recognitions) {
        this.reading = reading;
        this.hashedOnRequests = hashedOnRequests;
        this.recognitions = recognitions;
        this.tls = new ListenerTlsChecks(reading, tlsPools);
        this.udp = new ListenerUdpChecks(reading, tlsPools, proxyPools);
        poolNames.forEach(name -> this.poolNames.add(name.value()));
    }

    void check(List<Located<Values>> listeners, Edits edits) {
        boolean lostPool = edits.losesPool(poolNames);
        for (Located<Values> listener : listeners) {
            Protocol protocol = listener.value().of(ListenerSpec.PROTOCOL);
            Map<InetSocketAddress, Map<InetSocketAddress, Spot>> others =
                    protocol == Protocol.UDP ? boundForDatagrams : bound;
            boolean quic = protocol == Protocol.HTTPS && Http3Spec.enabled(listener.value());
            Spot refused = null;
            for (Located<InetSocketAddress> bind :
                    CrossChecks.present(listener.value().items(ListenerSpec.BIND))) {
                // A range is one problem, however many of its ports are taken.
                if (!bind.spot().equals(refused)
                        && !(checkBind(bind, others) && (!quic || checkBind(bind, boundForDatagrams)))) {
                    refused = bind.spot();
                }
            }
            PolicySpec.listenerPools(listener.value()).forEach(this::checkPool);
            ListenerRoutes routes = edits.routesOf(listener.value());
            checkRoutes(listener, routes, lostPool);
            if (protocol != null) {
                checkProtocol(listener, protocol, routes);
            }
        }
    }

    /** The address of the admin listener, at which no other may be either. */
    void checkAdmin(Located<Values> admin) {
        if (admin != null && admin.value() != null && admin.value().of(AdminSpec.BIND) != null) {
            Located<InetSocketAddress> said = admin.value().located(AdminSpec.BIND);
            checkBind(said != null ? said : new Located<>(admin.value().of(AdminSpec.BIND), admin.spot()), bound);
        }
    }

    /** The DNS server takes its port for both TCP and UDP. A conflict with either is one problem. */
    void checkDnsBind(Located<InetSocketAddress> bind) {
        if (checkBind(bind, bound)) {
            checkBind(bind, boundForDatagrams);
        }
    }

    /**
     * Two sockets on one port conflict when they are bound to the same address, or one of them to every address of the
     * family. Those for datagrams have ports of their own. Returns whether the address is free.
     */
    private boolean checkBind(
            Located<InetSocketAddress> bind, Map<InetSocketAddress, Map<InetSocketAddress, Spot>> others) {
        InetSocketAddress address = bind.value();
        if (address.getPort() == 0 && !UnixAddress.isUnix(address)) {
            return true;
        }
        InetSocketAddress any = any(address);
        Map<InetSocketAddress, Spot> samePort = others.computeIfAbsent(any, none -> new LinkedHashMap<>());
        Spot before = address.equals(any) && !samePort.isEmpty()
                ? samePort.values().iterator().next()
                : samePort.getOrDefault(any, samePort.get(address));
        if (before == null) {
            samePort.put(address, bind.spot());
        } else {
            String expected = (UnixAddress.isUnix(address) ? "a path" : "an address and port")
                    + " of its own; taken on " + reading.lineOf(before);
            reading.refuse(bind.spot(), new Refused("duplicate bind", expected), written(address));
        }
        return before == null;
    }

    /** Every address of the same family with the same port. */
    private static InetSocketAddress any(InetSocketAddress address) {
        InetAddress any = IpLiteral.ofBytes(new byte[address.getAddress().getAddress().length]);
        return new InetSocketAddress(any, address.getPort());
    }

    /** Without any pool that could be meant the file has another problem already. */
    private void checkPool(Located<String> pool) {
        boolean named = pool != null && pool.value() != null;
        if (named && !poolNames.isEmpty() && !poolNames.contains(pool.value())) {
            reading.refuse(pool.spot(), Refused.unknown("pool", poolNames), pool.value());
        }
    }

    private void checkRoutes(Located<Values> listener, ListenerRoutes routes, boolean lostPool) {
        for (Located<Values> route : lostPool ? routes.all() : routes.inserted()) {
            PolicySpec.routePools(route.value()).forEach(this::checkPool);
        }
        for (Located<Values> route : routes.due()) {
            reading.pace();
            PolicySpec.checkRoute(route, reading);
        }
        List<Located<Values>> selection = routes.selection();
        CrossChecks.refuseRepeated("name", CrossChecks.said(selection, RouteSpec.NAME), Function.identity(), reading);
        boolean within = routesInAll <= ConfigSpec.MAX_ROUTES;
        routesInAll += routes.entries();
        if (routesInAll <= ConfigSpec.MAX_ROUTES) {
            MatchChecks.check(selection, listener.value().of(RouteSpec.ORDER), reading);
        } else if (within) {
            reading.refuse(
                    listener.spot(),
                    "too many routes in all listeners (expected: at most " + ConfigSpec.MAX_ROUTES + ")");
        }
    }

    private void checkProtocol(Located<Values> listener, Protocol protocol, ListenerRoutes routes) {
        Values limits = listener.value().of(ListenerSpec.LIMITS);
        if (protocol.hasOnePool()) {
            checkPoolAlone(listener, protocol);
        } else {
            checkPoolOrRoutes(listener);
        }
        if (protocol.speaksHttp()) {
            checkTarget(limits);
            PolicySpec.checkListener(listener.value(), routes.withPolicies(), reading);
        } else {
            refuseHttpOnly(listener.value(), PolicySpec.unsupported(ListenerSpec.HTTP_ONLY, protocol));
            List<Key<?>> httpOnly = PolicySpec.unsupported(PolicySpec.withRouteKeys(), protocol);
            routes.withPolicies().forEach(route -> refuseHttpOnly(route.value(), httpOnly));
            refuseHttpOnly(limits == null || protocol == Protocol.UDP ? Values.NONE : limits, HttpSpec.HTTP_LIMITS);
            poolsOf(listener.value()).forEach(this::checkHash);
        }
        if (recognitions.values().stream().anyMatch(each -> !each.seenBy().contains(protocol))) {
            poolsOf(listener.value()).forEach(pool -> checkAffinity(pool, protocol));
        }
        udp.check(listener.value(), protocol);
        Http3Spec.check(listener.value(), protocol, reading);
        tls.check(listener, protocol, routes.all());
    }

    /** Those that it names, of its own or by routes. */
    private static List<Located<String>> poolsOf(Values listener) {
        List<Located<Values>> routes = CrossChecks.present(listener.items(ListenerSpec.ROUTES));
        return Stream.concat(Stream.of(listener), routes.stream().map(Located::value))
                .flatMap(PolicySpec::actionPools)
                .filter(pool -> pool.value() != null)
                .toList();
    }

    private void checkHash(Located<String> pool) {
        String on = hashedOnRequests.get(pool.value());
        if (on != null) {
            reading.refuse(
                    pool.spot(),
                    new Refused(
                            "hash on " + on + ", which only http and https listeners see, in pool",
                            "one that hashes on source"),
                    pool.value());
        }
    }

    private void checkAffinity(Located<String> pool, Protocol protocol) {
        Recognition recognition = recognitions.get(pool.value());
        if (recognition != null && !recognition.seenBy().contains(protocol)) {
            reading.refuse(pool.spot(), recognition.refusal(), pool.value());
        }
    }

    private void checkPoolAlone(Located<Values> listener, Protocol protocol) {
        if (!listener.value().says(ListenerSpec.POOL)) {
            reading.refuse(listener.spot(), Section.missing(ListenerSpec.POOL));
        }
        for (Key<?> key : List.of(ListenerSpec.ROUTES, RouteSpec.ORDER)) {
            if (listener.value().says(key)) {
                reading.refuse(
                        listener.value().located(key).spot(),
                        key.name() + " of a " + protocol.word()
                                + " listener, which sees no names (expected: pool, or another protocol)");
            }
        }
    }

    private void refuseHttpOnly(Values values, Collection<Key<?>> keys) {
        for (Key<?> key : keys) {
            if (values.says(key)) {
                Refused httpOnly = new Refused("http only key", "protocol http or https, or the key left out");
                reading.refuse(values.located(key).spot(), httpOnly, key.name());
            }
        }
    }

    private void checkPoolOrRoutes(Located<Values> listener) {
        Key<?> action = PolicySpec.actionKeys().stream()
                .filter(listener.value()::says)
                .findFirst()
                .orElse(null);
        boolean routes = listener.value().says(ListenerSpec.ROUTES);
        if (action != null && routes) {
            reading.refuse(
                    listener.value().located(action).spot(),
                    action.name() + " beside routes (expected: one of them; a route without match serves the rest)");
        } else if (action == null && !routes) {
            reading.refuse(listener.spot(), "missing key \"routes\" (expected: routes or pool)");
        }
    }

    private void checkTarget(Values limits) {
        Integer target = limits == null || !limits.says(HttpSpec.TARGET) ? null : limits.of(HttpSpec.TARGET);
        Integer head = limits == null ? null : limits.of(HttpSpec.HEAD);
        if (target != null && head != null && target > head) {
            reading.refuse(
                    limits.located(HttpSpec.TARGET).spot(),
                    "target " + target + " above head " + head + " (expected: at most head, which holds it)");
        }
    }

    /** An address as a user writes it. */
    static String written(InetSocketAddress address) {
        return EndpointAddress.text(address);
    }
}

package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.ConnectionLimitConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.OverloadConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.policy.Scheme;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.value.ClientAddress;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.http.ForwardedPolicy;
import io.millrace.proxy.traffic.http.ForwardedProto;
import io.millrace.proxy.traffic.http.LoginHeaders;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.policy.RealClient;
import io.millrace.proxy.traffic.route.OtherGuard;
import io.millrace.proxy.traffic.route.OtherReadings;
import io.millrace.proxy.traffic.route.Preflight;
import io.millrace.proxy.traffic.route.PreflightRule;
import io.millrace.proxy.traffic.route.Route;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What one listener would do with a request, found with the parser and the route table of the data path. */
@NullMarked
final class RouteExplanation {

    private static final String NO_CLIENT = "client    unknown, so no source matches; name one with --client";

    private final ListenerConfig listener;
    private final List<Spot> routeSpots;
    private final List<PoolConfig> pools;
    private final RequestHead head;
    private final List<String> lines = new ArrayList<>();

    private RouteExplanation(ListenerConfig listener, List<Spot> routeSpots, List<PoolConfig> pools) {
        this.pools = pools;
        this.routeSpots = routeSpots;
        this.listener = listener;
        this.head = new RequestHead(RouteTables.headRules(listener));
    }

    /** @param peer null if unknown; access lists are then shown without a verdict */
    static List<String> of(
            ListenerConfig listener,
            List<Spot> routeSpots,
            List<PoolConfig> pools,
            String request,
            @Nullable InetAddress peer) {
        RouteExplanation explanation = new RouteExplanation(listener, routeSpots, pools);
        explanation.explain(request.getBytes(UTF_8), peer);
        return explanation.lines;
    }

    private void explain(byte[] request, @Nullable InetAddress peer) {
        List<String> binds = PortRange.texts(listener.binds(), listener.ranges(), ClientAddress::textWithPort);
        line(
                "listener",
                listener.name() + " ("
                        + listener.protocol().name().toLowerCase(Locale.ROOT).replace('_', '-') + " on "
                        + String.join(", ", binds) + ")");
        if (listener.access() != null) {
            line("policy", "listener " + listener.access().describe() + verdict(listener.access(), peer));
        }
        ConnectionLimitConfig limit = listener.connectionLimit();
        if (limit != null) {
            boolean exempt = peer != null && new Networks(limit.except(), List.of(), false).contains(peer);
            line("policy", "listener " + limit.describe() + (exempt ? " -> exempt" : ""));
        }
        System.arraycopy(request, 0, head.room(request.length), 0, request.length);
        head.fed(request.length);
        if (head.advance() != Progress.COMPLETE) {
            Refusal refusal = Objects.requireNonNullElse(head.refusal(), Refusal.BAD_METHOD);
            line("action", "respond " + refusal.status() + ", invalid request: " + refusal.reason());
        } else if (listener.pool() != null) {
            line("action", "pool: " + listener.pool());
        } else {
            new LoginHeaders(listener.loginHeaders()).eraseBeforeRouting(head);
            InetAddress client = peer == null ? null : realClient(peer);
            if (peer != null && client != null && isDeniedBehind(peer, client)) {
                line("action", "respond 403, because the listener's access list denies the client");
            } else {
                explainRoute(client, peer);
            }
        }
    }

    private boolean isDeniedBehind(InetAddress proxy, InetAddress client) {
        return listener.access() != null
                && Networks.allowedBy(listener.access()).excludesBehind(proxy, client);
    }

    private String place(RouteConfig route) {
        int index = listener.routes().indexOf(route);
        return routeSpots.isEmpty()
                ? "routes[" + index + "]"
                : routeSpots.get(index).file() + ":" + routeSpots.get(index).line();
    }

    private InetAddress realClient(InetAddress peer) {
        InetSocketAddress address = new InetSocketAddress(peer, 0);
        Client client = Client.of(address, address);
        ForwardedPolicy forwarded = new ForwardedPolicy(listener.forwarded());
        if (forwarded.trusted().contains(peer)) {
            client = RealClient.behind(client, head, forwarded.trusted());
        }
        line("client", new String(client.addressText(), US_ASCII));
        return client.address().getAddress();
    }

    private void explainRoute(@Nullable InetAddress client, @Nullable InetAddress peer) {
        ForwardedPolicy forwarded = new ForwardedPolicy(listener.forwarded());
        boolean trusted = peer != null && forwarded.trusted().contains(peer);
        Scheme own = Scheme.of(listener.protocol() == Protocol.HTTPS);
        Scheme scheme = trusted ? ForwardedProto.reported(head, own) : own;
        RouteRequest request = new RouteRequest() {
            @Override
            public boolean believes(int field) {
                return trusted || forwarded.matchesUntrusted(head, field);
            }

            @Override
            public byte @Nullable [] source() {
                if (client == null && !lines.contains(NO_CLIENT)) {
                    lines.add(NO_CLIENT);
                }
                return client == null ? null : client.getAddress();
            }

            @Override
            public boolean https() {
                return scheme == Scheme.HTTPS;
            }
        }.set(head);
        RouteTable<RouteConfig> table = RouteTables.of(listener, FilePresence.BLOCKING, route -> route);
        if (table.isUndecodable(request)) {
            line("action", "respond 400, because the decoded path has NUL or climbs above the root");
            return;
        }
        if (table.hasAmbiguousMethod(request)) {
            line("action", "respond 400, because routes test the method and this one is not in upper case");
            return;
        }
        Route<RouteConfig> matched = table.route(request);
        if (table.leavesPool(request, matched)) {
            line("route", "ambiguous: a backend may read the path as that of another route");
            line("action", "respond 400, because the path has .. and not all its readings lead to the same pool");
            return;
        }
        OtherReadings<RouteConfig> readings = table.otherReadingsOrNull(request, matched);
        if (readings != null && readings.refused()) {
            line("route", "ambiguous: a backend may read the path or host as that of another route");
            line("action", "respond 400, because a protected route is involved");
            return;
        }
        RouteConfig route = Preflight.route(table, request, matched, this::preflightRule);
        line("route", route == null ? "none" : route.label() + " (" + place(route) + ")");
        if (route != null && listener.protocol().speaksHttp() && Preflight.is(head) && preflightRule(route) != null) {
            explainPolicies(route, client, PreflightRule.class::isInstance);
            line("action", "respond 204 to the preflight, unless an access list denies the client");
            return;
        }
        // Admission comes first: the listener's, then the route's.
        explainPolicies(route, client, PolicyConfig::protects);
        if (readings != null) {
            readings.targets().forEach(this::explainOtherRoute);
            for (OtherGuard<RouteConfig> guard : readings.guards()) {
                explainOtherGuard(guard, client);
                if (guard.demand().refuses()) {
                    line("action", guard.target().action().describe());
                    return;
                }
            }
        }
        explainPolicies(route, client, policy -> !policy.protects());
        String unrouted = listener.protocol().speaksHttp() ? "respond 404" : "close the connection";
        line("action", route == null ? unrouted : route.action().describe());
        if (route != null && listener.protocol().speaksHttp()) {
            pools.stream()
                    .filter(pool -> route.action().pools().contains(pool.name()))
                    .forEach(this::explainOverload);
        }
    }

    private @Nullable PreflightRule preflightRule(RouteConfig route) {
        return Stream.of(route.policies().byType(), route.policies().inheritedFrom(listener.policies()))
                .flatMap(policies -> policies.values().stream())
                .filter(PreflightRule.class::isInstance)
                .map(PreflightRule.class::cast)
                .findFirst()
                .orElse(null);
    }

    private void explainOverload(PoolConfig pool) {
        OverloadConfig overload = pool.connections().overload();
        if (overload != null) {
            long tiers = pool.zones().stream().map(ZoneConfig::tier).distinct().count();
            String spill = overload.spill() && tiers > 1 ? " spills to its next tier, then" : "";
            line("overload", "pool " + pool.name() + spill + " sheds by priority with 503");
        }
    }

    private void explainOtherGuard(OtherGuard<RouteConfig> guard, @Nullable InetAddress client) {
        RouteConfig other = guard.target();
        line("also", "route " + other.label() + " (" + place(other) + ") covers the request, so its guards apply");
        Map<PolicyKey<?, ?>, PolicyConfig> policies =
                new LinkedHashMap<>(other.policies().inheritedFrom(listener.policies()));
        policies.putAll(other.policies().byType());
        policies.keySet().retainAll(guard.demand().types());
        explainPolicies("its ", policies, client, PolicyConfig::protects);
    }

    private void explainOtherRoute(RouteConfig other) {
        line("also", "a backend may read the path as that of route " + other.label() + ", whose rate limits apply too");
    }

    private void explainPolicies(
            @Nullable RouteConfig route, @Nullable InetAddress client, Predicate<PolicyConfig> phase) {
        Policies own = route == null ? Policies.NONE : route.policies();
        explainPolicies("listener ", own.inheritedFrom(listener.policies()), client, phase);
        explainPolicies("route ", own.byType(), client, phase);
    }

    private void explainPolicies(
            String owner,
            Map<PolicyKey<?, ?>, PolicyConfig> policies,
            @Nullable InetAddress client,
            Predicate<PolicyConfig> phase) {
        for (PolicyConfig policy : policies.values()) {
            if (phase.test(policy) && !(policy instanceof ActionConfig)) {
                line("policy", owner + (client == null ? policy.describe() : policy.describe(client)));
            }
        }
    }

    private static String verdict(AccessConfig access, @Nullable InetAddress peer) {
        if (peer == null) {
            return "";
        }
        return Networks.allowedBy(access).contains(peer) ? " -> allowed" : " -> denied, the connection is closed";
    }

    private void line(String label, String text) {
        lines.add(String.format(Locale.ROOT, "%-9s %s", label, text));
    }
}

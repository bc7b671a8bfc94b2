package io.millrace.proxy.cli.warmup;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.config.AccessLogConfig;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.TableConfig;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.config.value.LogPart;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Which code a configuration uses: one listener or route for each kind of setting. Settings are entries of a YAML flow
 * mapping with sample values. No address, path, name or secret of the configuration is among them, so the sample node
 * can neither reach nor reveal anything.
 *
 * @param traits all kinds of settings; their number does not depend on the size of the configuration
 */
@NullMarked
record Shape(NodeConfig node, List<Listener> listeners, Set<Object> traits) {

    /** @param routed false for a listener that has its one route's settings itself */
    record Listener(
            Protocol protocol,
            boolean http2,
            boolean http3,
            boolean proxyProtocol,
            List<String> settings,
            boolean routed,
            List<Route> routes) {

        static final Listener PLAIN = new Listener(Protocol.HTTP, true, false, false, List.of(), false, List.of());
    }

    /** @param pool null if one of the policies responds */
    record Route(
            List<String> match,
            List<String> policies,
            @Nullable Pool pool) {}

    /** @param origin the settings of a listener that can be its backend; empty if plain HTTP/1.1 will do */
    record Pool(List<String> settings, List<String> origin) {}

    private static final String CERTIFICATES = "certificates: [ { certificate: sample.pem } ]";
    private static final String PROXY_PROTOCOL = "proxy-protocol: { from: [ 127.0.0.1 ] }";
    static final String HTTPS = "protocol: https, tls: { " + CERTIFICATES + " }";

    static Shape of(Config config) {
        Map<String, PoolConfig> pools = new HashMap<>();
        config.pools().forEach(pool -> pools.put(pool.name(), pool));
        Set<Object> traits = new HashSet<>();
        List<Listener> listeners = new ArrayList<>();
        for (ListenerConfig listener : config.listeners()) {
            if (listener.lacksPool()) {
                // A file cannot describe it.
                continue;
            }
            Map<String, Pool> samples = new HashMap<>();
            List<String> settings = settings(listener);
            // There are countless log patterns, but they share their code.
            boolean isNew = traits.addAll(
                    settings.stream().map(each -> each.replaceAll("'.*'", "")).toList());
            List<Route> routes = new ArrayList<>();
            boolean routed = listener.pool() == null;
            for (RouteConfig each :
                    routed ? listener.routes() : List.of(new RouteConfig(null, null, listener.pool()))) {
                Pool pool = each.pool() == null
                        ? null
                        : samples.computeIfAbsent(
                                each.pool(),
                                name -> pool(Objects.requireNonNull(pools.get(name)), listener.protocol()));
                Route route = new Route(match(each.match(), listener), policies(each, listener), pool);
                int known = traits.size();
                traits.addAll(route.match());
                traits.addAll(route.policies());
                traits.add(List.of(listener.protocol(), routed, route.policies().isEmpty(), pool == null));
                traits.addAll(pool == null ? List.of() : pool.settings());
                if (traits.size() > known || (isNew && routes.isEmpty())) {
                    routes.add(route);
                }
            }
            if (!routes.isEmpty()) {
                listeners.add(new Listener(
                        listener.protocol(),
                        listener.protocol().speaksHttp() && listener.http2().enabled(),
                        listener.http3(),
                        listener.proxyProtocol() != null,
                        settings,
                        routed,
                        routes));
            }
        }
        return new Shape(config.node(), listeners, traits);
    }

    private static List<String> settings(ListenerConfig listener) {
        List<String> all =
                new ArrayList<>(List.of("protocol: " + listener.protocol().word()));
        TlsConfig tls = listener.tls();
        if (listener.protocol().endsTls()) {
            all.add("tls: { " + CERTIFICATES + ", unknown-names: " + word(tls.unknownNames())
                    + (tls.clientAuth() == null ? "" : ", client-auth: { mode: required, ca: sample.pem }")
                    + (tls.tickets() == null ? ", tickets: off" : "")
                    + (tls.hsts() == null ? " }" : ", hsts: on }"));
        }
        if (listener.protocol().speaksHttp()) {
            ForwardedConfig forwarded = listener.forwarded();
            all.add("forwarded: { for: %s, proto: %s, host: %s, request-id: %s, trusted-proxies: [ %s ] }"
                    .formatted(
                            forwarded.forwardedFor(),
                            forwarded.proto(),
                            forwarded.host(),
                            forwarded.requestId(),
                            forwarded.trustedProxies().isEmpty() ? "" : "127.0.0.1"));
            all.add("http2: { enabled: " + (listener.http2().enabled() ? "on }" : "off }"));
        }
        AccessConfig access = listener.access();
        addIf(access != null && (access.hasAllow() || access.hasDeny()), "access: { allow: [ 127.0.0.1 ] }", all);
        addIf(listener.http3(), "http3: on", all);
        addIf(listener.strictHost(), "strict-host: true", all);
        addIf(listener.routeOrder() == RouteOrder.FILE && listener.pool() == null, "route-order: file", all);
        addIf(listener.proxyProtocol() != null, PROXY_PROTOCOL, all);
        addIf(listener.connectionLimit() != null, "connection-limit: { max: 1000 }", all);
        AccessLogConfig log = listener.accessLog();
        all.add(
                log == null
                        ? "access-log: off"
                        : "access-log: { to: /dev/null, queue: 256KiB, format: " + format(log.format()) + " }");
        return all;
    }

    private static String format(LogFormat format) {
        return format.json()
                ? "json"
                : format.parts().stream()
                        .flatMap(part -> part instanceof LogPart.Known known
                                ? Stream.of("%{" + known.field().word() + "}")
                                : Stream.ofNullable(part instanceof LogPart.RequestField ? "%{header.referer}" : null))
                        .distinct()
                        .collect(Collectors.joining(" ", "'%{client} ", "'"));
    }

    private static List<String> match(MatchConfig match, ListenerConfig listener) {
        List<String> all = new ArrayList<>();
        addIf(!match.hosts().isEmpty() || !listener.protocol().speaksHttp(), "host: " + Request.HOST, all);
        addIf(!match.methods().isEmpty(), "method: [ GET, POST ]", all);
        addIf(!match.headers().isEmpty() || !match.query().isEmpty(), "headers: { accept: '*/*' }", all);
        addIf(!match.pathRegexes().isEmpty(), "not: { path-regex: '^/[0-9]+$' }", all);
        return all;
    }

    private static List<String> policies(RouteConfig route, ListenerConfig listener) {
        if (route.policies().all().isEmpty() && listener.policies().all().isEmpty()) {
            return List.of();
        }
        Map<PolicyKey<?, ?>, PolicyConfig> all =
                new LinkedHashMap<>(listener.policies().byType());
        if (route.action().pools().isEmpty()) {
            // A route may inherit a policy that has no effect on it, but may not have it itself.
            all.keySet().removeIf(key -> key.phase() == PolicyKey.Phase.FORWARDING);
        }
        all.putAll(route.policies().byType());
        return all.values().stream()
                .filter(policy -> !policy.isOff())
                .map(PolicyConfig::sample)
                .filter(sample -> !sample.isEmpty())
                .toList();
    }

    private static Pool pool(PoolConfig pool, Protocol protocol) {
        List<String> all = new ArrayList<>(List.of("balance: " + word(pool.balance())));
        if (pool.balance().hashes()) {
            String bound = pool.hash().boundedLoad() > 0 ? ", bounded-load: 1.25" : "";
            all.add("hash: { on: " + key(pool.hash().on(), pool.hash().name()) + bound + " }");
        }
        AffinityConfig affinity = pool.affinity();
        if (affinity != null) {
            TableConfig table = affinity.table();
            all.add(
                    table == null
                            ? "affinity: { cookie: sticky }"
                            : "affinity: { table: { size: 1000, on: " + key(table.on(), table.name()) + " } }");
        }
        addIf(pool.connections().limits() != null, "limits: { per-endpoint: 20 }", all);
        addIf(pool.connections().overload() != null, "overload: on", all);
        addIf(pool.connections().closeOnDown(), "close-on-down: true", all);
        List<String> origin = new ArrayList<>();
        if (protocol != Protocol.UDP) {
            UpstreamConfig upstream = pool.upstream();
            boolean tls = upstream.tls() != null || protocol == Protocol.TLS_PASSTHROUGH;
            boolean http2 = upstream.protocol() == UpstreamProtocol.H2;
            boolean proxied = upstream.proxyProtocol() != SendProxy.OFF;
            addIf(upstream.tls() != null, "tls: { ca: sample.pem, server-name: " + Request.HOST + " }", all);
            addIf(
                    http2 || upstream.protocol() == UpstreamProtocol.H1,
                    "upstream-protocol: " + word(upstream.protocol()),
                    all);
            addIf(proxied, "proxy-protocol: " + word(upstream.proxyProtocol()), all);
            addIf(tls, HTTPS, origin);
            addIf(!tls && (http2 || proxied), "protocol: http, http2: { enabled: on }", origin);
            addIf(proxied, PROXY_PROTOCOL, origin);
            addIf(
                    pool.healthCheck() != null && origin.isEmpty(),
                    "health-check: { type: http, expect-status: 200-599, interval: 100ms, fall: 1, rise: 1 }",
                    all);
        }
        return new Pool(all, origin);
    }

    private static String key(Enum<?> on, @Nullable String name) {
        return name == null ? word(on) : "{ " + word(on) + ": session }";
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static void addIf(boolean used, String setting, List<String> all) {
        if (used) {
            all.add(setting);
        }
    }
}

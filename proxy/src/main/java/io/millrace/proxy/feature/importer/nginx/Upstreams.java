package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The pools of an {@code http} or {@code stream} block: one for each upstream or address and way to connect to it. */
@NullMarked
final class Upstreams {

    /** Ends an address whose endpoint has no port. */
    static final String ANY_PORT = ":*";

    private static final int MAX_WEIGHT = 256;
    private static final String HOST = "(?:[\\w.-]|\\$\\{\\w+})++|\\[[0-9A-Fa-f:.]+]";
    private static final String SERVER_OPTIONS =
            "(?:weight|max_fails|fail_timeout|max_conns|slow_start)=.*|backup|down|drain|resolve";

    private final Translation out;
    private final NginxValues values;
    private final Map<String, Directive> defined = new LinkedHashMap<>();
    private final Map<List<Object>, Mapping> pools = new HashMap<>();
    private final Set<Directive> used = new HashSet<>();

    Upstreams(NginxScope block, Translation out, NginxValues values) {
        this.out = out;
        this.values = values;
        block.own("upstream")
                .forEach(upstream -> defined.putIfAbsent(upstream.arg(0).toLowerCase(Locale.ROOT), upstream));
    }

    /** The key of {@code hash.on} or {@code rate-limit.by} for a header, cookie or parameter; otherwise null. */
    static @Nullable Mapping requestValue(String variable) {
        String[] parts = variable.split("_", 2);
        if (!variable.matches("\\$(?:http|cookie|arg)_\\w{1,64}")) {
            return null;
        }
        return parts[0].equals("$http")
                ? Mapping.of("header", NginxVariables.headerName(parts[1]))
                : Mapping.of(parts[0].equals("$arg") ? "query" : "cookie", parts[1]);
    }

    /** Null if the address is refused. */
    @Nullable
    Mapping forRequests(ProxyTarget target, NginxScope scope) {
        if (target.isFastCgi()) {
            return pool(target.directive(), target.authority(), 80, new Mapping(), scope);
        }
        boolean isHttp2 = target.module().equals("grpc")
                || scope.value("proxy_http_version", "").equals("2");
        Mapping settings = Mapping.of("tls", target.secure() ? tls(scope, target.module(), target.host()) : null)
                .put("upstream-protocol", isHttp2 ? "h2" : target.secure() ? "h1" : null);
        if (!isHttp2
                && scope.all("proxy_set_header").stream()
                        .anyMatch(header -> String.join(" ", header.args()).equalsIgnoreCase("Connection close"))) {
            settings.child("idle-connections").put("max", 0);
        }
        return pool(target.directive(), target.authority(), target.secure() ? 443 : 80, settings, scope);
    }

    /** The pool for a stream server, with the given keys. Null if the address is refused. */
    @Nullable
    Mapping forConnections(Directive pass, String authority, Mapping settings, NginxScope scope) {
        return pool(
                pass,
                authority,
                0,
                Mapping.of("tls", scope.isOn("proxy_ssl") ? tls(scope, "proxy", authority.replace(ANY_PORT, "")) : null)
                        .putAll(settings),
                scope);
    }

    boolean isUsed(Directive upstream) {
        return used.contains(upstream);
    }

    void noteUnused() {
        defined.values().stream()
                .filter(upstream -> !used.contains(upstream))
                .forEach(upstream -> out.differs(upstream, "left out, because no route uses it"));
    }

    private @Nullable Mapping pool(
            Directive pass, String authority, int defaultPort, Mapping settings, NginxScope scope) {
        boolean isFastCgi = pass.name().equals("fastcgi_pass");
        Directive bind = scope.enabled(isFastCgi ? "fastcgi_bind" : "proxy_bind");
        if (bind != null && bind.readAll().equals(List.of("$remote_addr", "transparent"))) {
            settings.put("transparent", true);
        } else if (bind != null) {
            out.refusedGuard(bind, "define a link with this source, and name it in the pool's via");
        }
        Directive connectTimeout = scope.find(ProxyTarget.module(pass) + "_connect_timeout");
        Duration connect = values.timeout(connectTimeout, 60);
        Directive upstream = defined.get(authority.toLowerCase(Locale.ROOT));
        if (upstream != null) {
            limitReuse(upstream, settings);
        }
        List<Object> key = List.of(upstream == null ? authority : upstream, settings, isFastCgi);
        Mapping pool = pools.get(key);
        if (pool == null) {
            Mapping members =
                    upstream == null ? single(pass, authority, defaultPort) : members(upstream, defaultPort == 0);
            if (members == null) {
                return null;
            }
            pool = out.addPool(authority.replace(ANY_PORT, "").replaceFirst("^unix:.*/", ""))
                    .putAll(members)
                    .putAll(settings);
            Mapping timeouts = Mapping.of("connect", connect).put("connect-budget", connect);
            pool.put("timeouts", settings.get("timeouts") instanceof Mapping more ? timeouts.putAll(more) : timeouts);
            pools.put(key, pool);
            if (upstream != null) {
                noteSessions(upstream, pool);
            }
        } else if (!connect.equals(pool.child("timeouts").get("connect"))) {
            out.differs(
                    Objects.requireNonNullElse(connectTimeout, pass),
                    pool,
                    "the pool has one connect timeout, that of its first route");
        }
        return pool;
    }

    /** A consistent hash includes the servers' ports, as Millrace's does. */
    private void noteSessions(Directive upstream, Mapping pool) {
        for (Directive method : upstream.children()) {
            if (method.name().matches("(?:ip_)?hash") && !method.args().contains("consistent")) {
                out.sessions().hashed(method, pool);
            } else if (method.name().equals("sticky") && pool.has("affinity")) {
                out.sessions().stored(method, upstream, pool);
            }
        }
    }

    /** Keeps clients from sharing a connection if the upstream allows it only one request. */
    private void limitReuse(Directive upstream, Mapping settings) {
        for (Directive limit : upstream.children()) {
            if ((limit.name() + " " + limit.arg(0))
                    .matches("keepalive_requests [01]|keepalive(?:_time|_timeout)? 0[a-z]*")) {
                if ("h2".equals(settings.get("upstream-protocol"))) {
                    out.refusedGuard(limit, "clients share HTTP/2 connections to a backend; check that it allows that");
                } else {
                    settings.child("idle-connections").put("max", 0);
                    out.differs(limit, "each request gets a new backend connection");
                }
            }
        }
    }

    private @Nullable Mapping single(Directive pass, String authority, int defaultPort) {
        String address = address(pass, authority, defaultPort);
        return address == null ? null : Mapping.of("endpoints", List.of(address));
    }

    private @Nullable String address(Directive directive, String written, int defaultPort) {
        // Linux takes the unspecified address for loopback when it connects.
        String address =
                written.replaceFirst("^0\\.0\\.0\\.0(?=:|$)", "127.0.0.1").replace("[::]", "[::1]");
        if (address.matches("unix:/[!-~]{1,105}|(?:" + HOST + "):(?:[1-9][0-9]{0,4}|\\$\\{\\w+})")) {
            return address.replaceAll("/+", "/");
        }
        if (address.matches("\\$\\{\\w+}")) {
            return address;
        }
        if (address.matches("(?:" + HOST + ")" + Pattern.quote(ANY_PORT))) {
            return address.replace(ANY_PORT, "");
        }
        if (address.matches(HOST) && defaultPort > 0) {
            return address + ":" + defaultPort;
        }
        out.refusedGuard(directive, "not a host with a port, a socket or a known upstream; write the endpoint by hand");
        return null;
    }

    private @Nullable Mapping members(Directive upstream, boolean isStream) {
        List<Directive> servers = upstream.children("server");
        if (!used.add(upstream)
                && servers.stream()
                        .anyMatch(server ->
                                !NginxValues.option(server, "max_conns", "0").equals("0"))) {
            out.refusedGuard(
                    upstream,
                    "it becomes several pools, and each counts max_conns alone; divide the limit between them");
        }
        Map<Directive, Integer> weights = new HashMap<>();
        servers.forEach(server ->
                weights.put(server, values.number(server, NginxValues.option(server, "weight", "1"), 1, 999_999_999)));
        long heaviest = Math.max(
                MAX_WEIGHT,
                weights.values().stream().max(Comparator.naturalOrder()).orElse(1));
        Mapping pool = new Mapping();
        Map<Boolean, Map<String, Object>> endpoints = Map.of(false, new LinkedHashMap<>(), true, new LinkedHashMap<>());
        for (Directive server : servers) {
            String address = address(server, server.arg(0), isStream ? 0 : 80);
            long weight = Math.max(1, (long) weights.getOrDefault(server, 1) * MAX_WEIGHT / heaviest);
            Mapping endpoint = Mapping.of("address", address)
                    .put("weight", weight == 1 ? null : Long.valueOf(weight))
                    .put(
                            "state",
                            server.args().contains("down")
                                    ? "maintenance"
                                    : server.args().contains("drain") ? "draining" : null);
            if (address != null && endpoints.values().stream().anyMatch(zone -> zone.containsKey(address))) {
                out.differs(server, pool, "left out, because a pool has each address once");
            } else if (address != null) {
                Objects.requireNonNull(endpoints.get(server.args().contains("backup")))
                        .put(address, endpoint.entries().size() == 1 ? address : endpoint);
            }
            serverOptions(server, pool, servers.size());
        }
        List<Object> main =
                List.copyOf(Objects.requireNonNull(endpoints.get(false)).values());
        List<Object> backup =
                List.copyOf(Objects.requireNonNull(endpoints.get(true)).values());
        if (main.isEmpty()) {
            out.refusedGuard(upstream, "it has no server that Millrace can use; add one");
            return null;
        }
        if (backup.isEmpty()) {
            pool.put("endpoints", main);
        } else {
            pool.append("zones", Mapping.of("name", "main").put("endpoints", main))
                    .append(
                            "zones",
                            Mapping.of("name", "backup").put("role", "backup").put("endpoints", backup))
                    .child("failover")
                    .put("overprovisioning", "off")
                    .put("hold-down", Duration.ZERO);
        }
        balance(upstream, pool, servers.size(), isStream);
        return pool;
    }

    private void serverOptions(Directive server, Mapping pool, int count) {
        if (!server.readFrom(1).stream().allMatch(option -> option.matches(SERVER_OPTIONS))) {
            out.refusedGuard(server, "an option such as service or route is not translated; delete it");
        }
        int connections = values.number(server, NginxValues.option(server, "max_conns", "0"), 0, 1_000_000);
        if (connections > 0
                && !(pool.child("limits").get("per-endpoint") instanceof Integer lowest && lowest <= connections)) {
            pool.child("limits").put("per-endpoint", connections).put("queue", 0);
            out.differs(server, pool, "the lowest max_conns applies to every endpoint of the pool");
        }
        Duration slowStart = NginxValues.time(NginxValues.option(server, "slow_start", "0"));
        if (count > 1) {
            // The pool has the longest of any server.
            if (slowStart != null
                    && slowStart.toHours() == 0
                    && !(pool.child("failover").get("slow-start") instanceof Duration other
                            && other.compareTo(slowStart) > 0)) {
                pool.child("failover").put("slow-start", slowStart);
            }
            if (NginxValues.option(server, "max_fails", "").equals("0")
                    || NginxValues.option(server, "fail_timeout", "").matches("0s?")) {
                pool.put("ejection", "off");
            } else {
                out.alwaysDiffers(server);
            }
        }
    }

    private void balance(Directive upstream, Mapping pool, int count, boolean isStream) {
        pool.put("balance", count > 1 ? "round-robin" : null);
        for (Directive method : upstream.children()) {
            // The options of a method only tune it, except for those of a cookie, which the report mentions.
            if (method.name().matches("least_conn|fair|least_time|random|ip_hash|hash|sticky")) {
                method.readAll();
            }
            switch (method.name()) {
                case "least_conn", "fair" -> pool.put("balance", "least-connections");
                case "least_time" -> pool.put("balance", "peak-ewma");
                case "random" -> pool.put("balance", isStream ? "least-connections" : "least-request");
                case "ip_hash", "hash" -> {
                    boolean bySource = method.arg(0).matches("|\\$(?:binary_)?remote_addr");
                    Object key = method.arg(0).matches("\\$(?:request_)?uri") ? "path" : requestValue(method.arg(0));
                    pool.put("balance", "maglev").child("hash").put("on", key == null || isStream ? "source" : key);
                    out.differs(
                            method,
                            pool,
                            bySource || key != null
                                    ? "keys map to other endpoints than in nginx"
                                    : "Millrace cannot hash this key, and uses the client's address");
                }
                case "sticky" -> {
                    // The third-party module of this name has only options.
                    String cookie = method.arg(0).equals("cookie")
                            ? method.arg(1)
                            : NginxValues.option(method, "name", "route");
                    if (method.arg(0).matches("|cookie|\\w+=.*") && cookie.matches("[\\w-]+")) {
                        pool.child("affinity").put("cookie", cookie);
                        out.differs(
                                method,
                                pool,
                                "the cookie has Millrace's own value and attributes, and a suffix where several pools of a host use its name");
                    } else {
                        out.refused(method, "only sticky cookie is translated; set the pool's affinity by hand");
                    }
                }
                default -> {}
            }
        }
    }

    /** Unlike Millrace, nginx verifies no certificate unless it is told to. */
    private Mapping tls(NginxScope scope, String module, String host) {
        boolean verifies = scope.isOn(module + "_ssl_verify");
        Directive ownName = scope.find(module + "_ssl_name");
        String name = (ownName == null || ownName.arg(0).equals("$proxy_host") ? host : ownName.arg(0))
                .replaceFirst(":[0-9]+$", "");
        boolean isUsed = scope.isOn(module + "_ssl_server_name") || verifies;
        if (isUsed && ownName != null && name.contains("$")) {
            out.refusedGuard(ownName, "a pool has one server name; set tls.server-name");
        }
        TlsRestrictions.check(scope, module + "_ssl", verifies, out);
        Mapping tls = Mapping.of("verify", verifies ? null : false)
                .put("profile", TlsRestrictions.isModern(scope, module + "_ssl") ? "modern" : null)
                .put("server-name", isUsed && name.matches("[\\w.-]*[A-Za-z][\\w.-]*") ? name : null);
        Map.of("ca", "_ssl_trusted_certificate", "certificate", "_ssl_certificate", "key", "_ssl_certificate_key")
                .entrySet()
                .stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(file -> {
                    Directive directive = scope.find(module + file.getValue());
                    if (directive != null && (verifies || !file.getKey().equals("ca"))) {
                        tls.put(file.getKey(), values.file(directive));
                    }
                });
        return tls;
    }
}

package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.core.UniqueNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;

/** Writes the listeners of the {@code stream} block. */
@NullMarked
final class StreamListeners {

    private static final int DEFAULT_IDLE_SECONDS = 600;
    private static final String SERVER_PORT = ":\\$(?:server_port|\\{server_port})$";

    private final NginxContext context;
    private final Translation out;

    StreamListeners(NginxContext context) {
        this.context = context;
        this.out = context.out();
    }

    void write(ListenSocket socket) {
        NginxScope server = socket.servers().get(0);
        Directive pass = server.find("proxy_pass");
        if (pass == null || server.find("return") != null || socket.servers().size() > 1) {
            out.refusedGuard(
                    socket.listen(), "a stream address needs one server with a proxy_pass; write the listener by hand");
            return;
        }
        String variable = pass.arg(0);
        Directive map = server.all("map").stream()
                .filter(each -> each.arg(1).equals(variable))
                .findFirst()
                .orElse(null);
        String target = server.own("set").stream()
                .filter(set -> set.arg(0).equals(variable))
                .map(set -> set.arg(1))
                .findFirst()
                .orElse(variable);
        boolean byName = map != null
                && (socket.has("ssl") || server.isOn("ssl_preread"))
                && !socket.has("udp")
                && map.arg(0).equals(socket.has("ssl") ? "$ssl_server_name" : "$ssl_preread_server_name");
        if (!byName && target.replaceFirst(SERVER_PORT, "").matches("(?s).*\\$\\{?[a-z].*")) {
            out.refusedGuard(
                    pass, "Millrace chooses a stream's pool only by the TLS server name; write the listener by hand");
            return;
        }
        Mapping keys = byName ? routes(socket, pass, Objects.requireNonNull(map)) : pool(socket, pass, target);
        if (keys.isEmpty()) {
            return;
        }
        Mapping listener = socket.addTo(
                out, socket.has("udp") ? "udp" : socket.has("ssl") ? "tls" : byName ? "tls-passthrough" : "tcp");
        if (socket.has("ssl")) {
            ListenerTls.write(context, socket, listener);
            Directive alpn = server.find("ssl_alpn");
            listener.child("tls").put("alpn", alpn == null ? null : alpn.readAll());
        }
        if (socket.has("udp")) {
            datagrams(server, listener.child("udp"));
        }
        AddressRules rules = new AddressRules(server, out, context.limit());
        if (socket.deniesIpv4()) {
            rules.denyIpv4();
        }
        listener.put("access", rules.toAccess());
        ZoneLimit.enforced(server, "limit_conn").forEach(limit -> limitConnections(socket, limit, listener));
        AccessLogs.write(out, socket, listener, "json");
        listener.putAll(keys);
        context.accounts().addStream(socket);
    }

    private void limitConnections(ListenSocket socket, Directive limit, Mapping listener) {
        Directive zone = ZoneLimit.zoneOf(socket.servers().get(0), limit);
        if (zone == null
                || !zone.arg(0).matches("\\$" + ZoneLimit.CLIENT)
                || socket.has("udp")
                || socket.port().isEmpty()
                || listener.has("connection-limit")) {
            out.refusedGuard(
                    limit,
                    "a listener has one connection-limit, for TCP and by client address; set max-connections or udp.max-flows-per-source");
            return;
        }
        listener.child("connection-limit")
                .put("max", context.values().number(limit, limit.arg(1), 1, 65_535))
                .put("group", new UniqueNames().take(limit.arg(0)));
        out.differs(limit, "the IPv6 addresses of one /64 count as one client");
    }

    private Mapping pool(ListenSocket socket, Directive pass, String target) {
        NginxScope server = socket.servers().get(0);
        Mapping settings = Mapping.of("proxy-protocol", server.isOn("proxy_protocol") ? "v1" : null);
        if (!socket.has("udp")) {
            settings.child("timeouts")
                    .put("stream-idle", context.values().timeout(server.find("proxy_timeout"), DEFAULT_IDLE_SECONDS));
        }
        String port = socket.hasSeveralPorts() ? Upstreams.ANY_PORT : ":" + socket.port();
        String authority = target.replaceFirst(SERVER_PORT, Matcher.quoteReplacement(port));
        Mapping pool = context.upstreams().forConnections(pass, authority, settings, server);
        return Mapping.of("pool", pool == null ? null : Translation.nameOf(pool));
    }

    private Mapping routes(ListenSocket socket, Directive pass, Directive map) {
        Map<String, String> names = new LinkedHashMap<>();
        List<Mapping> expressions = new ArrayList<>();
        for (Directive entry : VariableTables.entries(map)) {
            String key = entry.arg(0);
            TextPattern regex =
                    key.startsWith("~") ? TextPattern.regex(key.replaceFirst("~\\*?", ""), key.startsWith("~*")) : null;
            List<String> hosts = ServerNameOrder.expand(key);
            if (regex != null) {
                expressions.add(Mapping.of("match", Mapping.of("host-regex", regex.value()))
                        .putAll(pool(socket, pass, entry.arg(1))));
            } else if (hosts.get(0).matches(ServerNameOrder.NAME_FORM)
                    && (VariableTables.hasHostNames(map) || !key.matches("[*.].*"))) {
                hosts.forEach(host -> names.putIfAbsent(host, entry.arg(1)));
            } else {
                out.refusedGuard(map, "a key is not a host name or an RE2 expression; add its route by hand");
            }
        }
        Mapping keys = Mapping.of("route-order", expressions.isEmpty() ? null : "file");
        names.keySet().stream()
                .sorted(Comparator.comparingInt(name -> name.startsWith("*") ? 1000 - name.length() : 0))
                .forEach(name -> keys.append(
                        "routes",
                        Mapping.of("match", Mapping.of("host", name))
                                .putAll(pool(socket, pass, Objects.requireNonNull(names.get(name))))));
        expressions.forEach(route -> keys.append("routes", route));
        if (!VariableTables.defaultValue(map).isEmpty()) {
            keys.append("routes", pool(socket, pass, VariableTables.defaultValue(map)));
        }
        if (!socket.has("ssl")) {
            out.differs(pass, keys, "a client that does not start with a TLS handshake is disconnected");
        }
        return keys;
    }

    private void datagrams(NginxScope server, Mapping udp) {
        udp.put("idle-timeout", context.values().timeout(server.find("proxy_timeout"), DEFAULT_IDLE_SECONDS));
        for (String key : List.of("responses", "requests")) {
            Directive count = server.find("proxy_" + key);
            if (count != null) {
                int number = context.values().number(count, count.arg(0), 0, 1_000_000);
                udp.put(key, number == 0 && key.equals("responses") ? "none" : number);
            }
        }
    }
}

package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The settings that keep clients from sharing a backend connection, or limit the idle ones. */
@NullMarked
final class ConnectionReuse {
    private static final String MODES = "option (http-keep-alive|http-server-close|httpclose|forceclose|http-tunnel)";

    private ConnectionReuse() {}

    /** For an HTTP pool that has its connection settings. */
    static void write(
            ProxySection backend, List<ServerLine> servers, Set<BindContext> clients, Mapping pool, Translation out) {
        boolean never = backend.value("http-reuse").equals("never");
        boolean closing = !Stream.concat(Stream.of(backend), clients.stream().map(BindContext::frontend))
                .filter(ConnectionReuse::closes)
                .toList()
                .isEmpty();
        if (pool.has("proxy-protocol") || pool.has("transparent")) {
            // Such a connection serves one client anyway.
            return;
        }
        Directive unshared = never
                ? backend.last("http-reuse")
                : servers.stream()
                        .filter(ConnectionReuse::restrictsReuse)
                        .map(ServerLine::line)
                        .findFirst()
                        .orElse(null);
        boolean http2 = pool.has("upstream-protocol") ? "h2".equals(pool.get("upstream-protocol")) : pool.has("tls");
        if (unshared != null && http2) {
            out.refusedGuard(unshared, "clients share HTTP/2 connections to a backend; set upstream-protocol: h1");
        } else if (unshared != null) {
            out.differs(unshared, pool, "each request gets a new backend connection");
        }
        if (unshared != null || (!http2 && closing)) {
            pool.child("idle-connections").put("max", 0);
            return;
        }
        servers.stream()
                .map(server -> server.option("pool-max-conn"))
                .filter(count -> count.matches("[0-9]{1,5}"))
                .mapToInt(Integer::parseInt)
                .min()
                .ifPresent(count -> pool.child("idle-connections").put("max", count));
    }

    private static boolean restrictsReuse(ServerLine server) {
        return server.has("pool-conn-name")
                || server.option("pool-max-conn").equals("0")
                || server.option("pool-purge-delay").matches("0+[a-z]*")
                || server.option("max-reuse").matches("[0-9]+");
    }

    /** The last of the modes counts, unless a later "no option" resets it. */
    private static boolean closes(ProxySection section) {
        List<Directive> modes = section.matching(MODES);
        modes.forEach(Directive::readName);
        String last = modes.isEmpty() ? "" : modes.get(modes.size() - 1).name();
        return section.has(last) && !last.equals("option http-keep-alive");
    }
}

package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.NginxParser;
import io.millrace.proxy.feature.importer.core.IdentityHeaders;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.OutputRoutes;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.core.StricterPaths;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Place;
import io.millrace.proxy.feature.importer.nginx.ServerNameOrder.Named;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the listeners of the {@code http} block. */
@NullMarked
final class HttpListeners {

    private static final Pattern WHOLE_QUERY =
            Pattern.compile("(?i)\\$\\{?(?:request|request_uri|args|query_string)\\b");

    /** The combined format without the query, and without the Referer, which repeats that of the previous page. */
    private static final String LOG_WITHOUT_QUERY = "%{client} - %{client_name} [%{time_common}]"
            + " \"%{method} %{path} %{protocol}\" %{status_common} %{bytes_out} \"-\" \"%{header.user-agent}\"";

    private final NginxContext context;
    private final Translation out;
    private final SharedZones zones;
    private final Map<NginxScope, ServerLocations> locations = new HashMap<>();

    HttpListeners(NginxContext context) {
        this.context = context;
        this.out = context.out();
        this.zones = new SharedZones(out);
    }

    void write(ListenSocket socket) {
        Mapping listener = socket.addTo(out, socket.has("ssl") ? "https" : "http");
        if (socket.has("ssl")) {
            ListenerTls.write(context, socket, listener);
        }
        if (socket.has("ssl") != socket.has("http2")) {
            listener.child("http2").put("enabled", socket.has("http2") ? "on" : "off");
        }
        new ConnectionSettings(context, socket.servers()).writeTo(listener);
        context.accounts().addServers(socket);
        realAddress(socket, listener);
        AccessLogs.write(out, socket, listener, "clf");
        keepQueriesOutOfLog(socket, listener);
        RouteList routes = new RouteList(context.limit());
        for (Named named : ServerNameOrder.of(socket.servers(), out)) {
            routes.add(follow(
                    socket,
                    named.server(),
                    MatchedRequests.ALL.and(RequestCheck.of(RequestCheck.Subject.HOST, named.hosts()))));
        }
        routes.add(follow(socket, socket.servers().get(0), MatchedRequests.ALL));
        for (String key : List.of("rate-limit", "concurrency-limit")) {
            zones.place(key, listener, routes.routes().toList());
        }
        routes.writeTo(listener, deniedInPaths(socket));
        if (!listener.has("forwarded") && routes.routes().anyMatch(OutputRoutes::forwards)) {
            ProxyReports.noteDropped(socket.listen(), out);
        }
        IdentityHeaders.keepOnOtherRoutes(listener, socket.listen(), out);
        StricterPaths.note(listener, socket.listen(), out);
        if (routes.protectsPaths()) {
            out.alwaysDiffers(socket.listen());
        }
    }

    /** A site that omits queries from a log may have tokens in them, and a listener has only one format. */
    private void keepQueriesOutOfLog(ListenSocket socket, Mapping listener) {
        if (!listener.has("access-log")) {
            return;
        }
        for (NginxScope server : socket.servers()) {
            Set<String> used = server.reachable()
                    .filter(each -> each.name().equals("access_log"))
                    .map(log -> log.arg(1))
                    .collect(Collectors.toSet());
            for (Directive format : server.accumulated("log_format")) {
                if (used.contains(format.arg(0)) && format.args().stream().noneMatch(WHOLE_QUERY.asPredicate())) {
                    listener.child("access-log").put("format", LOG_WITHOUT_QUERY);
                    out.differs(format, listener, "it omits the query, so the listener logs no query and no Referer");
                    return;
                }
            }
        }
    }

    private Place follow(ListenSocket socket, NginxScope scope, @Nullable MatchedRequests requests) {
        ServerLocations own =
                locations.computeIfAbsent(scope, server -> new ServerLocations(server, out, context.limit()));
        Directive slashes = scope.find("merge_slashes");
        if (slashes != null
                && !scope.isOn("merge_slashes")
                && (own.all().size() > 1
                        || scope.reachable().anyMatch(each -> each.name().equals("if")))) {
            out.refusedGuard(
                    slashes,
                    "routes match the path with its slashes merged, so //a takes the route of /a; check that this opens nothing");
        }
        Place first = new Place();
        first.requests = Objects.requireNonNull(requests);
        if (socket.ipv4Servers().contains(scope)) {
            first.requests =
                    Objects.requireNonNull(first.requests.and(RequestCheck.source(List.of(AddressRules.ANY_IPV4))));
        }
        RequestFlow flow =
                new RequestFlow(new NginxServer(scope, own, socket.has("ssl"), socket.port()), context.limit(), first);
        if (socket.has("ssl") && scope.isOn("ssl_reject_handshake")) {
            flow.end(RouteWriter.responding(421));
        } else {
            List<RouteDraft> routes = new ArrayList<>();
            RequestPhases.follow(context, flow).forEach(end -> routes.addAll(RouteWriter.write(context, end)));
            InexactTest.protect(routes, context);
        }
        return first;
    }

    /**
     * Expressions for the characters that would route a path otherwise than in nginx. The importer takes {@code .*} for the
     * whole rest of a path, but it ends at a line feed. And only PCRE counts a vertical tab as white space.
     */
    private Set<String> deniedInPaths(ListenSocket socket) {
        Set<String> denied = new LinkedHashSet<>();
        socket.servers().stream()
                .flatMap(NginxScope::reachable)
                .distinct()
                .filter(each -> each.name().matches("location|rewrite|if|map"))
                .forEach(each -> {
                    String text = Stream.concat(Stream.of(each), each.children(NginxParser.ENTRY).stream())
                            .flatMap(line -> line.args().stream())
                            .collect(Collectors.joining(" "));
                    boolean mayTestPath = !text.matches("(?s)[( ]*\\$(?:host\\b|http_|cookie_|arg_).*");
                    if (mayTestPath && text.matches("(?s).*\\.[*+][)$].*")) {
                        denied.add("\\n");
                        out.alwaysDiffers(each);
                    }
                    if (mayTestPath && text.matches("(?s).*\\\\[sS].*")) {
                        denied.add("\\v");
                        out.alwaysDiffers(each);
                    }
                });
        return denied;
    }

    private void realAddress(ListenSocket socket, Mapping listener) {
        // Without set_real_ip_from, real_ip_header has no effect.
        socket.servers().stream()
                .filter(each -> each.find("set_real_ip_from") != null)
                .flatMap(NginxScope::reachable)
                .filter(each -> each.name().equals("location"))
                .flatMap(location -> location.children("real_ip_header").stream())
                .forEach(header -> out.refusedGuard(
                        header, "a listener has one source of client addresses; move this line to the server"));
        NginxScope server = socket.servers().stream()
                .filter(each -> each.find("set_real_ip_from") != null)
                .findFirst()
                .orElse(null);
        if (server != null
                && socket.has("proxy_protocol")
                && socket.hasAddressRules()
                && socket.servers().stream()
                        .anyMatch(each -> !each.value("real_ip_header", "").equals("proxy_protocol"))) {
            out.refusedGuard(
                    socket.listen(),
                    "address rules see the address in the PROXY header, and in nginx they do not; check them");
        }
        // The PROXY header has one address, so real_ip_recursive has no effect on it.
        boolean isRecursive = server != null && server.isOn("real_ip_recursive");
        if (server == null || server.value("real_ip_header", "").equals("proxy_protocol")) {
            return;
        }
        List<String> trusted = socket.trustedProxies(out);
        if (!trusted.isEmpty()) {
            listener.child("forwarded").put("trusted-proxies", trusted);
        }
        Directive header = Objects.requireNonNull(server.find("real_ip_header", "set_real_ip_from"));
        boolean isSame = server.value("real_ip_header", "").equalsIgnoreCase("X-Forwarded-For")
                && socket.servers().stream()
                                .map(each -> each.all("set_real_ip_from").stream()
                                        .map(Directive::args)
                                        .toList())
                                .distinct()
                                .count()
                        == 1;
        if (!isSame && socket.dependsOnAddresses()) {
            out.refusedGuard(
                    header,
                    "all servers of the listener take the client's address from"
                            + " X-Forwarded-For; check that your proxies append to it");
        } else if (!isRecursive
                && socket.hasAddressRules()
                && trusted.stream().anyMatch(block -> block.contains("/"))) {
            out.refusedGuard(
                    header,
                    "Millrace skips all trusted addresses, as with real_ip_recursive; check that no client is in trusted-proxies");
        } else if (!isSame || !isRecursive) {
            out.differs(
                    header,
                    listener.child("forwarded"),
                    "on the whole listener, the client is the last untrusted address in X-Forwarded-For");
        }
    }
}

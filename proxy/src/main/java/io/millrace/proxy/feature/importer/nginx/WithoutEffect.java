package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.NoEffectTable;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The directives that may go unread. Each server and route must read all other settings that its blocks have or
 * inherit, or the report names them.
 */
@NullMarked
final class WithoutEffect {

    /** A fact in upper case is one of a server or route. Any other is a directive that must be on in the block. */
    private static final NoEffectTable TABLE = new NoEffectTable("""
            # These are not inherited. RequestPhases runs each one that a request reaches.
            server, location, listen, server_name, if, set, rewrite, return, break, try_files, \
              (proxy|grpc|fastcgi)_pass, limit_except, internal : never
            # These act only through the directives that use them.
            upstream, map, geo, split_clients, entry, limit_(req|conn)_zone, valid_referers, auth_request_set, \
              ssl_preread, fastcgi_(index|split_path_info) : never
            # Defaults, and what is in the manual under "What always differs".
            underscores_in_headers off, ignore_invalid_headers on, \\w+_static off, access_log, \
              proxy_next_upstream on, \\w+_ignore_client_abort : never
            client_header_timeout, ssl_handshake_timeout : DEFAULT_SERVER
            ssl_(?!preread).* : TLS
            ssl_(verify_depth|(client|trusted)_certificate|crl) : ssl_verify_client
            real_ip_.* : set_real_ip_from
            allow, deny, satisfy, auth_.*, limit_(req|conn).*, client_max_body_size : CONTENT
            client_max_body_size : MATCHED
            satisfy : AUTH
            auth_basic_user_file : auth_basic
            limit_req_.* : limit_req
            limit_conn_.* : limit_conn
            limit_rate_after : limit_rate
            root, alias, index, \\w+_static : FILES
            \\w+_static : ROOT
            index : INDEX
            default_type : RESPOND
            error_page : ERRORS
            gzip_(?!static).* : gzip
            brotli_types : brotli
            zstd_types : zstd
            proxy_.* : PROXY
            grpc_.* : GRPC
            fastcgi_.* : FASTCGI
            (proxy|grpc)_ssl_.* : BACKEND_TLS
            proxy_ssl_(verify_depth|trusted_certificate) : proxy_ssl_verify
            grpc_ssl_(verify_depth|trusted_certificate) : grpc_ssl_verify
            (proxy|fastcgi)_(cache_.*|no_cache), \\w+_ignore_headers (?!.*Buffering).+ : CACHE
            proxy_(responses|requests) : UDP
            """);

    /** The settings that a listener takes from its servers. Routes take the others. */
    private static final Pattern OF_LISTENER = Pattern.compile("ssl.*|http2.*|.*client_header.*|keepalive_timeout"
            + "|underscores_in_headers|ignore_invalid_headers|.*real_ip.*");

    /**
     * A block as one server or route uses it.
     *
     * @param readers the blocks whose settings the listener or route may have taken
     */
    private record Use(NginxScope scope, Set<String> facts, Set<NginxScope> readers, Predicate<String> names) {}

    private static final Predicate<String> LISTENER = OF_LISTENER.asMatchPredicate();
    private static final Predicate<String> ROUTE = LISTENER.negate();

    private final Set<Use> uses = new LinkedHashSet<>();
    private final Set<Directive> effective = new HashSet<>();

    void addServers(ListenSocket socket) {
        Set<NginxScope> servers = new LinkedHashSet<>(socket.servers());
        for (NginxScope server : servers) {
            uses.add(new Use(
                    server,
                    facts(Map.of(
                            "DEFAULT_SERVER",
                            server.equals(socket.servers().get(0)),
                            "TLS",
                            socket.has("ssl") && !server.isOn("ssl_reject_handshake"))),
                    servers,
                    LISTENER));
        }
    }

    void addStream(ListenSocket socket) {
        NginxScope server = socket.servers().get(0);
        Set<String> facts = facts(Map.of(
                "DEFAULT_SERVER",
                true,
                "CONTENT",
                true,
                "PROXY",
                true,
                "TLS",
                socket.has("ssl"),
                "BACKEND_TLS",
                server.isOn("proxy_ssl"),
                "UDP",
                socket.has("udp")));
        uses.add(new Use(server, facts, Set.of(server), name -> true));
    }

    void addRoute(RouteDraft draft) {
        RequestFlow flow = draft.flow();
        Set<NginxScope> blocks = new LinkedHashSet<>(List.of(flow.scope));
        flow.files.forEach(attempt -> blocks.add(attempt.scope()));
        Set<NginxScope> readers = new HashSet<>(blocks);
        blocks.forEach(block -> readers.add(ServerLocations.location(block)));
        flow.admissions.forEach(admission -> readers.add(admission.scope()));
        if (flow.page != null) {
            readers.add(flow.page.location());
        }
        blocks.forEach(block -> uses.add(new Use(block, facts(draft, block), readers, ROUTE)));
    }

    private static Set<String> facts(RouteDraft draft, NginxScope block) {
        boolean isLast = block.equals(draft.scope());
        ProxyTarget target = isLast && draft.end().kind() == FlowEnding.Kind.PROXY ? ProxyRoutes.target(draft) : null;
        List<RequestFlow.FileAttempt> files = draft.flow().files.stream()
                .filter(attempt -> attempt.scope().equals(block))
                .toList();
        Set<String> facts = facts(Map.of(
                "CONTENT",
                target != null || !files.isEmpty(),
                "MATCHED",
                ServerLocations.modifier(block) != ServerLocations.Modifier.NAMED,
                "AUTH",
                block.isOn("auth_request") || (block.isOn("auth_basic") && block.isOn("auth_basic_user_file")),
                "FILES",
                !files.isEmpty(),
                "ROOT",
                draft.route().has("static"),
                "INDEX",
                files.stream().anyMatch(attempt -> !attempt.index().isEmpty()),
                "RESPOND",
                isLast && draft.route().has("respond"),
                "ERRORS",
                isLast && NginxErrorPages.canShowOn(draft.route()),
                "BACKEND_TLS",
                target != null && target.secure(),
                "CACHE",
                draft.route().has("cache")));
        if (target != null) {
            facts.add(target.module().toUpperCase(Locale.ROOT));
        }
        return facts;
    }

    private static Set<String> facts(Map<String, Boolean> tests) {
        return tests.keySet().stream()
                .filter(fact -> tests.getOrDefault(fact, false))
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Reports the settings that a block inherits in vain, and counts those without effect anywhere as read. */
    void finish(Directive block, Upstreams upstreams, Translation out) {
        for (Use use : uses) {
            for (String name : use.scope.inheritedNames()) {
                // A listener takes nothing from a location.
                if (use.names.test(name)
                        || !use.scope.peek(name).equals(server(use.scope).peek(name))) {
                    check(use, name, out);
                }
            }
        }
        excuse(block, upstreams);
    }

    /** Whether a setting has an effect in a block that nginx requests itself, and that forwards with this module. */
    static boolean appliesInternally(Directive setting, NginxScope block, String module) {
        return !TABLE.excuses(
                setting.name(),
                setting.text(),
                fact -> Character.isUpperCase(fact.charAt(0)) ? fact.equalsIgnoreCase(module) : isOn(block, fact));
    }

    private static boolean isOn(NginxScope block, String name) {
        return block.peek(name).stream().anyMatch(setting -> !setting.text().endsWith(" off"));
    }

    private static NginxScope server(NginxScope scope) {
        return scope.block().name().equals("server") ? scope : server(Objects.requireNonNull(scope.parent()));
    }

    private void check(Use use, String name, Translation out) {
        Predicate<String> holds =
                fact -> Character.isUpperCase(fact.charAt(0)) ? use.facts.contains(fact) : isOn(use.scope, fact);
        // A block can have thousands of locations, which their name alone excuses.
        List<Directive> settings = TABLE.excuses(name, name, holds)
                ? List.of()
                : use.scope.peek(name).stream()
                        .filter(setting -> !TABLE.excuses(name, setting.text(), holds))
                        .toList();
        if (settings.isEmpty()) {
            return;
        }
        effective.addAll(settings);
        List<String> texts = use.scope.peek(name).stream().map(Directive::text).toList();
        if (Stream.concat(Stream.of(use.scope), use.readers.stream())
                .filter(reader -> reader.wasAsked(name))
                .map(reader -> reader.peek(name))
                .anyMatch(read -> read.stream().allMatch(Directive::isFullyRead)
                        && read.stream().map(Directive::text).toList().equals(texts))) {
            // It may have been another block of the listener or route, with the same value.
            settings.forEach(Directive::readAll);
        } else if (!use.scope.wasAsked(name)) {
            settings.stream()
                    .filter(Directive::isFullyRead)
                    .forEach(setting -> out.missed(setting, "in some places that inherit it"));
        }
    }

    private void excuse(Directive directive, Upstreams upstreams) {
        if (!effective.contains(directive) && !upstreams.isUsed(directive)) {
            directive.readAll();
            directive.children().forEach(child -> excuse(child, upstreams));
        }
    }
}

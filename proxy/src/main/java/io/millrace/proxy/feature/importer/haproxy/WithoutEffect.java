package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.NoEffectTable;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.haproxy.ProxySection.Role;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The lines and options that may go unread. The report names all others that no translation has read. */
@NullMarked
final class WithoutEffect {

    /** Rule actions that only tune, or act through other lines. */
    static final String ACTIONS = "capture|set-nice|do-log|wait-for-handshake|strict-mode|sc-(inc|set|add)-.*";

    /** A fact is a {@link Role} or a case of {@link #holds}. */
    private static final NoEffectTable LINES = new NoEffectTable("""
            # These act only through the rules, servers and binds that use them.
            acl, stick-table, capture, default-server, crt-base, ca-base, unix-bind, ssl-server-verify, \
              ssl-default-bind-options, tune.h2.*, tune.ssl.lifetime : never
            # Millrace does the same by itself.
            option (redispatch|(cli|srv)?tcpka|abortonclose), redispatch, filter (compression|cache), \
              http-reuse (safe|aggressive|always), \
              option http-restrict-req-hdr-names preserve, default-path : never
            mode, disabled : USED
            bind, maxconn, log, option \\w+log, default_backend, use_backend, clitimeout, timeout client.*, \
              tcp-request (connection|session) .* : LISTENER
            timeout http-.*, monitor-uri, unique-id-header, tune.bufsize, tune.http.maxhdr : LISTENER, HTTP
            (http-request|http-after-response) .*, redirect, block, req.*, error.*, http-error : HTTP
            http-response .*, rsp.*, compression .*, option (forwardfor|http-(?!check).*), unique-id-header : FORWARDS
            docroot, index, path-info, set-param, pass-header, use-fcgi-app, filter fcgi-app : FORWARDS
            tcp-request content .*, stats .* : USED
            server.*, source, retries, stick .*, (con|srv)timeout, timeout (connect|server|tunnel), \
              http-send-name-header, use-server : POOL
            cookie, appsession, http-reuse : POOL, FORWARDS
            balance : several
            hash-.* : several, hash
            option allbackups : backup
            timeout queue : maxconn
            option (\\S+chk|\\S+-check), (http|tcp|external)-check .*, timeout check : check
            http-check .* : option httpchk
            tcp-check .* : option tcp-check
            external-check .* : option external-check
            """);

    /** The options of bind and server lines. A fact is an option that the line must have, or a case of its test. */
    private static final NoEffectTable OPTIONS = new NoEffectTable("""
            # Tuning, names for statistics, and the negations of other options.
            no-(?!tlsv13|.*sni-auto).*, id, guid.*, name, label, tfo, defer-accept, v4v6, backlog, mss, nice, \
              process, thread, shards?, nbconn, tcp-ut, idle-ping, quic-.*, allow-0rtt, ssl-reuse, tls-ticket.*, \
              renegotiate, npn, prefer-client-ciphers, ca-names, (check-)?sni-auto, stick, strict-maxconn, ws auto, \
              log-proto, hash-key, (check-)?pool-.*, check-reuse-pool, max-reuse, init-addr [a-z,]+, resolvers, \
              resolve-opts \\w+-dup-ip, resolve-prefer ipv4 : never
            .*crt.*, c(a|rl)-.*, verify.*, .*sni.*, .*alpn, cipher.*, curves, ecdhe, .*sigalgs, ssl-.*, .*tlsv1., \
              .*sslv3 : TLS
            ca-.*, crl-file, verifyhost : verified
            addr, port, .*inter, rise, fall, check-.*, observe, on-.*, error-limit : check
            on-error, error-limit : observe
            agent-.* : agent-check
            cookie : sticky
            ws : HTTP/2
            """);

    private WithoutEffect() {}

    /** Counts the lines that have no effect in this section as read. */
    static void excuse(ProxySection section, List<ServerLine> servers) {
        for (Directive line : section.lines()) {
            if (!line.isFullyRead()
                    && (section.skipsRule(line)
                            || LINES.excuses(line.name(), line.text(), fact -> holds(fact, section, servers)))) {
                line.readAll();
            }
        }
    }

    private static boolean holds(String fact, ProxySection section, List<ServerLine> servers) {
        return switch (fact) {
            case "several" -> servers.size() > 1 || section.has("server-template");
            case "hash" ->
                Stream.ofNullable(section.last("balance"))
                        .anyMatch(line -> line.text().matches("balance (source|ur|h).*"));

            case "backup", "maxconn", "check" -> anyHas(servers, fact);

            case "USED" -> section.is(Role.LISTENER) || section.is(Role.ENTERED);
            case "option httpchk", "option tcp-check", "option external-check" -> {
                Directive kind = HealthCheckTranslator.kind(section);
                yield kind != null && kind.name().equals(fact);
            }
            default -> section.is(Role.valueOf(fact));
        };
    }

    private static boolean anyHas(List<ServerLine> servers, String option) {
        return servers.stream().anyMatch(server -> server.options().lists(option));
    }

    /** Reports the unread options of a pool's servers. What was read of one server applies to the whole pool. */
    static void reportOptions(List<ServerLine> servers, boolean sticky, Translation out) {
        Set<String> ofPool = servers.stream()
                .flatMap(server -> server.options().read().stream())
                .collect(Collectors.toSet());
        servers.forEach(server -> reportOptions(server.line(), server.options(), ofPool, sticky, out));
    }

    static void reportOptions(Directive bind, LineOptions options, Translation out) {
        reportOptions(bind, options, Set.of(), false, out);
    }

    private static void reportOptions(
            Directive line, LineOptions options, Set<String> ofPool, boolean sticky, Translation out) {
        Predicate<String> holds = fact -> switch (fact) {
            case "TLS" -> options.lists("ssl") || options.lists("check-ssl");
            case "verified" ->
                !options.getOrDefault("verify", line.name().equals("bind") ? "none" : "")
                        .equals("none");
            case "sticky" -> sticky;
            case "HTTP/2" -> (options.getOrDefault("proto", "") + options.getOrDefault("alpn", "")).contains("h2");
            default -> options.lists(fact);
        };
        options.unread().forEach((name, text) -> {
            if (!ofPool.contains(text) && !OPTIONS.excuses(name, text, holds)) {
                out.missedOption(line, name);
            }
        });
    }
}

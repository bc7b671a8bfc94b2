package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The outcomes that follow from a keyword alone. A known keyword must still be read to count as translated. */
@NullMarked
final class KeywordOutcomes {

    /** Rule actions that have an effect, but none on a response. They are reported and left out. */
    static final String UNSEEN_ACTIONS = "set-log-level|set-([fb]c-)?tos|set-priority-.*";

    private static final Set<String> KNOWN = names("""
            acl, bind, mode, balance, hash-type, hash-balance-factor, server, server-template, default-server, maxconn,
            default_backend, use_backend, use-server, redirect, block, reqadd, rspadd, reqdel, reqidel, rspdel, rspidel,
            reqrep, reqirep, monitor-uri, cookie, appsession, stick-table, stick on, stick match, stick store-request,
            stick store-response, retries, source, disabled, enabled, log, no log, capture, contimeout, clitimeout,
            srvtimeout, timeout connect, timeout client, timeout server, timeout tunnel, timeout queue, timeout check,
            timeout http-request, timeout http-keep-alive, option forwardfor, option allbackups, option httpchk,
            option tcp-check, option mysql-check, option pgsql-check, option redis-check, option smtpchk,
            option ldap-check, option ssl-hello-chk, option httplog, option tcplog, option httpslog, option redispatch,
            redispatch, option tcpka, option clitcpka, option srvtcpka, option http-keep-alive, option abortonclose,
            compression type, compression type-res, filter compression,
            filter cache, unique-id-header, http-send-name-header, crt-base, ca-base, setenv, presetenv, unsetenv,
            resetenv, ssl-server-verify, ssl-default-bind-options, unix-bind, hard-stop-after, default-path,
            option http-restrict-req-hdr-names, stats enable, stats uri, stats auth, stats admin,
            stats http-request, stats scope, http-reuse, option http-server-close, option http-tunnel, timeout client-hs,
            tune.bufsize, tune.http.maxhdr, tune.h2.max-concurrent-streams, tune.h2.fe.max-concurrent-streams,
            tune.h2.fe.max-total-streams, tune.ssl.lifetime, option http-buffer-request,
            rsprep, rspirep, errorfile, errorfiles, errorloc, errorloc302, errorloc303, http-error, option external-check,
            external-check command, use-fcgi-app, filter fcgi-app, docroot, index, path-info, set-param, pass-header""");

    private static final Set<String> TUNING = names("""
            daemon, master-worker, chroot, user, group, uid, gid, pidfile, nbproc, nbthread, thread-groups,
            thread-group, cpu-map, cpu-policy, cpu-set, numa-cpu-mapping, ulimit-n, fd-hard-limit, strict-limits,
            no strict-limits, quiet, debug, zero-warning, node, description, localpeer, log-tag, log-send-hostname,
            set-dumpable, setcap, insecure-fork-wanted, insecure-setuid-wanted, external-check, external-check path,
            external-check preserve-env, mworker-max-reloads, expose-experimental-directives, busy-polling,
            expose-deprecated-directives, spread-checks, max-spread-checks, maxpipes, maxzlibmem, maxcomprate,
            maxcompcpuusage, noepoll, nokqueue, nopoll, noevports, nosplice, nogetaddrinfo, noreuseport, no-quic,
            no-memory-trimming, limited-quic, cluster-secret, grace, close-spread-time, server-state-base,
            server-state-file, server-state-file-name, load-server-state-from-file, ssl-engine, ssl-mode-async,
            ssl-provider, ssl-provider-path, ssl-propquery, ssl-dh-param-file, ssl-load-extra-files, stats-file,
            ssl-load-extra-del-ext, ssl-skip-self-issued-ca, lua-prepend-path, h2-workaround-bogus-websocket-clients,
            warn-blocked-traffic-after, dns-accept-family, stats timeout, stats maxconn, stats bind-process,
            stats refresh, stats realm, stats hide-version, stats show-desc, stats show-legends,
            stats show-node, stats show-modules, bind-process, backlog, fullconn, id, guid, declare,
            max-keep-alive-queue, dynamic-cookie-key, timeout tarpit,
            tcp-request inspect-delay, tcp-response inspect-delay, tcp-response content accept,
            option dontlognull, option log-health-checks, option log-separate-errors, option logasap, option contstats,
            option socket-stats, option http-pretend-keepalive, option http-no-delay,
            option http-ignore-probes, option http-use-htx, option prefer-last-server,
            option nolinger, option splice-auto, option splice-request, option splice-response, option tcp-smart-accept,
            option tcp-smart-connect, option independent-streams, option idle-close-on-response, filter trace,
            option disable-h2-upgrade, option h1-case-adjust-bogus-client, option h1-case-adjust-bogus-server,
            clitcpka-cnt, clitcpka-idle, clitcpka-intvl, srvtcpka-cnt, srvtcpka-idle, srvtcpka-intvl,
            http-check comment, tcp-check comment, compression direction, compression minsize-req,
            no busy-polling, no numa-cpu-mapping, no set-dumpable, no log-send-hostname, pp2-never-send-local,
            h1-accept-payload-with-any-method, h1-do-not-close-on-insecure-transfer-encoding, log-steps, noktls,
            max-threads-per-group, cpu-affinity, shm-stats-file, shm-stats-file-max-objects, stats calculate-max-counters,
            anonkey, prealloc-fd, http-err-codes, http-fail-codes, max-session-srv-conns,
            hash-preserve-affinity, option http-use-proxy-header, trace, nosepoll,
            option independant-streams, no insecure-fork-wanted, no insecure-setuid-wanted, thread-hard-limit,
            force-cfg-parser-pause, stats show-version,
            option keep-conn, option get-values, option mpxs-conns, option max-reqs""");

    /** Settings of the process, and of parts that are left out as a whole. */
    private static final Pattern TUNING_FAMILIES = Pattern.compile("""
            (profiling|httpclient|ocsp-update|acme)\\..* | harden\\.reject-privileged-ports\\.quic
            | tune\\.(buffers|comp|epoll|fd|idle-pool|listener|lua|memory|pattern|peers|quic|rcvbuf|ring|sched|sndbuf
                |vars|zlib)\\..*
            | tune\\.(chksize|idletimer|maxaccept|maxpollevents|maxrewrite|pipesize|pool-(high|low)-fd-ratio|recv_enough
                |fail-alloc|notsent-lowat\\..*|renice\\..*|max-rules-at-once|takeover-other-tg-connections|bufsize\\.small
                |runqueue-depth|stick-counters|max-checks-per-thread|disable-fast-forward|.*zero-copy.*
                |http\\.(cookielen|logurilen))
            | tune\\.h2\\.([fb]e\\.)?(header-table-size|initial-window-size|max-frame-size|rxbuf)
            | tune\\.ssl\\.(cachesize|capture-.*|default-dh-param|force-private-cache|(hard-)?maxrecord|keylog
                |ssl-ctx-cache-size|ocsp-update\\..*)""", Pattern.COMMENTS);

    private static final Pattern ALWAYS_DIFFERENT =
            Pattern.compile("stats socket|timeout (client|server)-fin|ssl-security-level"
                    + "|ssl-default-(server-options|(bind|server)-(ciphers|ciphersuites|curves|(client-)?sigalgs))");

    private static final Pattern GUARDS = Pattern.compile("block|maxconn|http-reuse"
            + "|.* (allow|accept|deny|tarpit|reject|silent-drop|auth|return|track-sc.*|cache-.*)");

    /** Each line has keywords, and what differs without them. */
    private static final Map<String, String> DROPPED = table("""
            log-format, log-format-sd, error-log-format : the log has HAProxy's standard format; see access-log.format
            option dontlog-normal : every request is logged
            issuers-chain-path : each certificate file must hold its chain
            option httpclose, option forceclose : client connections are kept alive
            option accept-invalid-http-request, option accept-invalid-http-response, \
            option accept-unsafe-violations-in-http-request, option accept-unsafe-violations-in-http-response \
            : malformed messages are refused
            h1-case-adjust, h1-case-adjust-file : header names keep the case that they were sent in
            compression algo-req, compression type-req : request bodies are not compressed
            persist : RDP cookies are not read; see affinity
            option originalto : X-Original-To is not sent
            option forwarded : backends get X-Forwarded-* headers instead of Forwarded
            option persist, force-persist, ignore-persist : a sticky client keeps its endpoint while that is available
            retry-on : a failed connect is always retried, and a sent request only if it is idempotent; see retries.methods
            compression algo, compression algo-res : responses of 256 bytes or more are compressed, and only with gzip
            compression offload : backends still get Accept-Encoding, and may compress
            compression minsize-res : responses are compressed from 256 bytes; see compression.min-size
            unique-id-format : request IDs have Millrace's format
            monitor fail : the monitor URI always returns 200; the admin API has /ready?pool=NAME
            http-check send-state : checks do not send the server's state
            log-stderr : what scripts write to STDERR goes to the process log, for at most ten requests a second
            email-alert : no mail is sent; see alarms
            lua-load, lua-load-per-thread : the script is not loaded; rules that use it are refused""");

    private KeywordOutcomes() {}

    static boolean isIgnored(Directive line) {
        return TUNING.contains(line.name().replaceFirst("^no option", "option"))
                || TUNING_FAMILIES.matcher(line.name()).matches();
    }

    static boolean isDropped(Directive line) {
        return DROPPED.containsKey(line.name())
                || ALWAYS_DIFFERENT.matcher(line.name()).matches();
    }

    /** For a line of a global, defaults, frontend, backend or listen section. */
    static void assign(Directive line, Translation out) {
        String name = line.name();
        String difference = DROPPED.get(name);
        String guard = lostGuard(line);
        if (GUARDS.matcher(name).matches()) {
            out.markGuard(line);
        }
        if (guard != null) {
            out.refusedGuard(line, guard);
        } else if (difference != null && name.matches("monitor fail|email-alert|issuers-chain-path|persist")) {
            out.needsAction(line, difference);
        } else if (ALWAYS_DIFFERENT.matcher(name).matches()) {
            out.alwaysDiffers(line);
        } else if (difference != null) {
            out.differs(line, difference);
        } else if (name.matches(".* (" + UNSEEN_ACTIONS + ")")) {
            out.differs(line, "left out; all requests have the same log level, priority and TOS bits");
        } else if (isIgnored(line)) {
            out.ignored(line);
        } else if (KNOWN.contains(name)
                || name.matches("(no option|http-(request|response|after-response|check)|tcp-check) .*")
                || name.matches("tcp-request (connection|session|content) .*")) {
            out.known(line);
        }
    }

    /** What to do about a line that denies or limits and has no equivalent; null for other lines. */
    private static @Nullable String lostGuard(Directive line) {
        String value = line.args().isEmpty() ? "" : line.args().get(0);
        return switch (line.name()) {
            case "filter spoe" -> "Millrace runs no agents; auth.forward can ask an HTTP service about each request";
            case "maxconnrate", "maxsessrate", "maxsslrate", "rate-limit" ->
                "connection-limit counts each client alone; for all together, write a rate-limit with by: route";
            case "maxsslconn" -> "write max-connections on each TLS listener";
            case "option http-restrict-req-hdr-names" ->
                value.equals("preserve")
                        ? null
                        : "underscore-names covers _ but no other punctuation; check how the backends read such names";
            case "default-path" ->
                value.matches("current|config")
                        ? null
                        : "lists and certificates are looked up beside this file; write absolute paths and import again";
            case "mode" -> value.matches("http|tcp") ? null : "only the modes http and tcp have an equivalent";
            case "http-reuse" -> value.matches("never|safe|aggressive|always") ? null : "unknown value; correct it";
            default -> null;
        };
    }

    private static Set<String> names(String list) {
        return Set.of(list.strip().split(",\\s*", -1));
    }

    private static Map<String, String> table(String rows) {
        Map<String, String> table = new HashMap<>();
        rows.lines()
                .map(row -> row.split(" : ", 2))
                .forEach(row -> names(row[0]).forEach(name -> table.put(name, row[1])));
        return table;
    }
}

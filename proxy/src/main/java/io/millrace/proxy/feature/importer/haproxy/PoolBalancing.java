package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates a backend's algorithm and its sticky sessions. */
@NullMarked
final class PoolBalancing {

    private final HaproxyModel model;
    private final Translation out;
    private final ProxySection backend;
    private final List<ServerLine> servers;
    private final Mapping pool;

    PoolBalancing(HaproxyModel model, ProxySection backend, List<ServerLine> servers, Mapping pool) {
        this.model = model;
        this.out = model.out();
        this.backend = backend;
        this.servers = servers;
        this.pool = pool;
    }

    void write(boolean http) {
        ServerLine first = servers.get(0);
        if (servers.size() > 1 || first.line().name().equals("server-template")) {
            pool.put("balance", "round-robin");
            model.setting(backend, "balance", line -> balance(line, http));
        }
        if (http) {
            model.setting(backend, "cookie", this::cookie);
            model.setting(backend, "appsession", line -> {
                // The whole value is the key.
                line.readAfter("len");
                table(line, backend.name(), Mapping.of("cookie", line.arg(0)), line.readAfter("timeout"));
            });
        }
        for (Directive line : backend.matching("stick .*")) {
            try {
                stick(line, http);
            } catch (Untranslatable e) {
                out.refused(line, e.whatToDo());
            }
        }
    }

    private void balance(Directive line, boolean http) {
        SampleExpression algorithm = SampleExpression.parse(line.arg(0).isEmpty() ? "roundrobin" : line.arg(0));
        switch (algorithm.fetch()) {
            case "roundrobin", "static-rr" -> {}
            case "leastconn" -> pool.put("balance", "least-connections");
            case "first" -> pool.put("balance", "first-available");
            case "random" -> pool.put("balance", http ? "least-request" : "least-connections");
            case "source" -> hash(line, "source", true);
            case "uri" -> {
                line.readFlag("path-only");
                hash(line, "path", http);
            }
            case "url_param" -> hash(line, AccessPolicies.key("query", line.arg(1)), http);
            case "hdr" -> hash(line, AccessPolicies.key("header", algorithm.argument()), http);
            case "hash" -> {
                Object key = key(SampleExpression.parse(line.arg(1)));
                hash(line, key, http || key.equals("source"));
            }
            default -> throw Untranslatable.keyword("algorithm", algorithm.fetch());
        }
    }

    /** Without its sample, as in TCP mode, HAProxy uses round robin. */
    private void hash(Directive line, Object on, boolean hasSample) {
        if (hasSample) {
            String factor = backend.value("hash-balance-factor");
            backend.all("hash-type").forEach(Directive::readAll);
            boolean bounded = factor.matches("[1-9][0-9]{2}");
            pool.put("balance", "maglev")
                    .child("hash")
                    .put("on", on)
                    .put("bounded-load", bounded ? factor.charAt(0) + "." + factor.substring(1) : null);
            out.differs(line, pool, "the hash function differs, so keys move to other endpoints once");
            out.sessions().hashed(line, pool);
        }
    }

    private static Object key(SampleExpression sample) {
        String kind = AccessPolicies.keyKind(sample.fetch());
        if (kind == null) {
            throw Untranslatable.keyword("sample fetch", sample.fetch());
        }
        return AccessPolicies.key(kind, sample.argument());
    }

    private void cookie(Directive line) {
        // Millrace's cookie never reaches a backend, as with indirect.
        List<String> options =
                line.readMatching("insert|prefix|rewrite|indirect|nocache|postonly|httponly|secure|dynamic");
        String life = line.readAfter("maxlife");
        if (!options.contains("dynamic") && servers.stream().noneMatch(server -> server.has("cookie"))) {
            line.readAll();
            out.differs(line, "left out where no server has a cookie value");
            return;
        }
        if (servers.stream().anyMatch(server -> server.cookie() == null && !server.has("backup"))) {
            out.needsAction(
                    line,
                    pool,
                    "servers without a plain cookie value get signed ones; unless the nodes form a cluster, give all one secret-file");
            out.sessions().stored(line, List.of(backend, line), pool);
        }
        if (servers.stream().anyMatch(server -> server.has("backup") && server.has("cookie"))) {
            out.needsAction(
                    line,
                    pool,
                    "sessions on a backup move when a primary returns; to keep them, delete failover.overprovisioning");
        }
        if (line.readAfter("maxidle") != null || life != null) {
            out.needsAction(line, pool, "cookies with dates are not recognized, so their clients move once");
        }
        if (!options.contains("insert")) {
            String mode = options.contains("prefix") ? "prefix" : options.contains("rewrite") ? "rewrite" : "passive";
            pool.child("affinity").child("cookie").put("name", line.arg(0)).put("mode", mode);
            return;
        }
        String domain = line.readAfter("domain");
        String sameSite = "";
        for (int i = 1; i + 1 < line.args().size(); i++) {
            if (line.args().get(i + 1).matches("(?i)samesite=(strict|none|lax)")
                    && line.arg(i).equals("attr")) {
                sameSite = Words.lower(line.arg(i + 1)).replaceFirst("samesite=(lax)?", "");
            }
        }
        pool.put(
                "affinity",
                Mapping.of(
                        "cookie",
                        Mapping.of("name", line.arg(0))
                                .put("domain", domain == null ? null : domain.replaceFirst("^\\.", ""))
                                .put(
                                        "max-age",
                                        life == null
                                                ? null
                                                : Words.between(
                                                        Duration.ofSeconds(1),
                                                        Words.time(life.matches("[0-9]+") ? life + "s" : life),
                                                        Duration.ofDays(365)))
                                .put(
                                        "secure",
                                        options.contains("secure") || sameSite.equals("none") ? "always" : "never")
                                .put("http-only", options.contains("httponly") ? null : false)
                                .put("same-site", sameSite.isEmpty() ? null : sameSite)
                                .put(
                                        "no-cache",
                                        (options.contains("nocache") || options.contains("postonly")) ? true : null)));
        out.differs(line, pool, "the cookie has SameSite, is set only if it changes, and does not reach the backends");
        if (model.backends().values().stream()
                .anyMatch(
                        other -> !other.equals(backend) && other.value("cookie").equals(line.arg(0)))) {
            out.differs(line, pool, "pools of one host that have no cookie value in common add a suffix to the name");
        }
    }

    private void stick(Directive line, boolean http) {
        SampleExpression sample = SampleExpression.parse(line.arg(0));
        // The report states that a condition or another table is left out.
        line.readAll();
        if (sample.fetch().matches("dst|dst_port|be_id|be_name|int|str|always_true|nbsrv")) {
            pool.put("balance", "first-available").put("hash", null);
            out.needsAction(
                    line,
                    pool,
                    "all clients use the first available endpoint, and return to an earlier one that recovers; check that this is safe");
            return;
        }
        boolean tlsSession = sample.fetch().matches("(res\\.)?payload_lv|ssl_fc_session_id");
        Object on = tlsSession ? "source" : key(sample);
        if (tlsSession
                || !ProxyRule.of(line, backend).condition().isEmpty()
                || line.args().contains("table")) {
            out.differs(
                    line,
                    pool,
                    "every client sticks by " + (on instanceof String ? "its address" : "this key")
                            + ", in a table of this pool");
        }
        String name = Objects.requireNonNullElse(Words.after(line.args(), "table"), "");
        Directive table = model.table(backend, name).last("stick-table");
        if (table != null) {
            StickTableOptions.report(table, out);
        }
        if (http || on instanceof String) {
            table(
                    line,
                    name.isEmpty() ? backend.name() : name,
                    on,
                    table == null ? null : Words.after(table.args(), "expire"));
        }
    }

    private void table(Directive line, String name, Object on, @Nullable String expiry) {
        Duration longest = Duration.ofDays(30);
        Duration idle = expiry == null ? longest : Words.between(Duration.ofSeconds(1), Words.time(expiry), longest);
        Mapping affinity = Mapping.of("table", Mapping.of("on", on).put("idle", idle));
        if (!pool.has("affinity")) {
            pool.put("affinity", affinity);
            out.sessions().stored(line, name, pool);
        } else if (!affinity.equals(pool.get("affinity"))) {
            out.differs(line, pool, "left out, because a pool has one kind of sticky session");
        }
    }
}

package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Fills in one pool from its backend and servers. HAProxy sets much for each server that Millrace sets for a pool. */
@NullMarked
final class PoolSettings {

    private static final int MAX_TIER = 15;
    private static final int DEFAULT_RETRIES = 3;

    private final HaproxyModel model;
    private final Translation out;
    private final PoolTranslator pools;
    private final ProxySection backend;
    private final List<ServerLine> servers;
    private final Mapping pool;
    private final AgentTranslator agents;

    PoolSettings(
            HaproxyModel model, PoolTranslator pools, ProxySection backend, List<ServerLine> servers, Mapping pool) {
        this.model = model;
        this.out = model.out();
        this.pools = pools;
        this.backend = backend;
        this.servers = servers;
        this.pool = pool;
        this.agents = new AgentTranslator(model, pool);
    }

    /** With {@code single}, the pool is that of a use-server rule, which also selects backups and weight 0. */
    void write(Set<BindContext> clients, int port, boolean single) {
        boolean http =
                clients.isEmpty() ? model.isHttp(backend) : clients.stream().anyMatch(BindContext::http);
        if (!single) {
            new PoolBalancing(model, backend, servers, pool).write(http);
        }
        timeouts(clients, http);
        ServerLine first = servers.get(0);
        model.guard(first.line(), () -> {
            Mapping connection = connection(first, http);
            pool.putAll(connection);
            for (ServerLine other : servers) {
                if (!connection(other, http).equals(connection)) {
                    out.refusedGuard(
                            other.line(),
                            "TLS, PROXY protocol and source are set for a whole pool; make the"
                                    + " servers agree, or split the backend");
                }
            }
            link(first);
        });
        model.guard(first.line(), this::limits);
        if (http) {
            ConnectionReuse.write(backend, servers, clients, pool, out);
        }
        HealthCheckTranslator check = new HealthCheckTranslator(model, pools, backend, servers, pool, port);
        check.write();
        agents.write(servers);
        model.guard(first.line(), this::failover);
        endpoints(port, single, check);
        model.setting(backend, "http-send-name-header", line -> {
            if (line.arg(0).equalsIgnoreCase("Host")) {
                throw new Untranslatable("backends would get the client's Host; set it with rewrite.host");
            }
            out.differs(line, "the server's name is not sent");
        });
    }

    private void timeouts(Set<BindContext> clients, boolean http) {
        Duration connect = model.timeout(backend, "connect");
        Mapping timeouts = pool.child("timeouts").put("connect", connect);
        if (connect != null) {
            timeouts.put(
                    "connect-budget", Words.between(connect, connect.multipliedBy(DEFAULT_RETRIES + 1), Words.DAY));
            model.setting(
                    backend,
                    "retries",
                    line -> timeouts.put(
                            "connect-budget",
                            Words.between(
                                    connect,
                                    connect.multipliedBy(Words.number(line.arg(0)) % 100_000 + 1L),
                                    Words.DAY)));
        }
        Duration server = model.timeout(backend, "server");
        // Silence on either side ends a tunnel. Of several frontends, the most patient one counts.
        Duration idle = clients.stream()
                .map(client ->
                        Objects.requireNonNullElse(model.timeout(client.frontend(), "client"), Words.DAY.plusDays(1)))
                .max(Comparator.naturalOrder())
                .filter(client -> client.compareTo(server == null ? Words.DAY : server) <= 0)
                .orElse(server);
        Duration tunnel = backend.has("timeout tunnel") ? model.timeout(backend, "tunnel") : idle;
        if (http) {
            timeouts.put("response-head", server == null ? Words.DAY : server)
                    .put("stream-idle", server == null ? "off" : server);
        }
        timeouts.put(http ? "tunnel-idle" : "stream-idle", tunnel == null ? "off" : tunnel);
    }

    private Mapping connection(ServerLine server, boolean http) {
        Mapping keys = Mapping.of("tls", server.has("ssl") ? tls(server, http) : null);
        boolean h2 = server.option("proto").equals("h2")
                || (server.has("ssl") && server.option("alpn").equals("h2"));
        boolean h1 = server.has("ssl") && !server.option("alpn").contains("h2");
        if (http && (h2 || h1) && !server.option("proto").equals("fcgi")) {
            keys.put("upstream-protocol", h2 ? "h2" : "h1");
        }
        keys.put("proxy-protocol", server.proxyProtocol());
        Directive source = backend.last("source");
        String sharedAddress = backend.value("source");
        String sharedSpoof = source == null ? null : source.readAfter("usesrc");
        String spoofed =
                server.has("source") || source == null ? server.options().get("usesrc") : sharedSpoof;
        if (spoofed != null && !spoofed.matches("client(ip)?")) {
            throw new Untranslatable("usesrc can only be the client's address; write transparent: true for that");
        }
        String address = server.has("source") ? server.option("source") : sharedAddress;
        if (!address.isEmpty() && !HaproxyAddress.parse(address).port().matches("0?")) {
            out.needsAction(
                    server.has("source") || source == null ? server.line() : source,
                    "the system chooses the source port; check that no firewall or server needs these ports");
        }
        String host =
                address.isEmpty() ? "" : HaproxyAddress.parse(address).host().replaceAll("^\\[(::])?|]$", "");
        return keys.put("transparent", spoofed == null ? null : true)
                .put("via", spoofed != null || host.isEmpty() ? null : host);
    }

    /** Replaces the source address under {@code via} by a link that has it. */
    private void link(ServerLine server) {
        Directive source = backend.last("source");
        if (source != null && source.args().contains("interface")) {
            out.refusedGuard(source, "name the interface in a link, and that link under via");
        }
        if (pool.get("via") instanceof String address) {
            if (IpLiteral.parseOrNull(address) == null) {
                out.refusedGuard(server.line(), "a source must be an IP address; write it in a link");
                pool.put("via", null);
                return;
            }
            String name = "from-" + address.replace(':', '-');
            Mapping link = Mapping.of("name", name).put("source", address);
            if (!(out.root().get("links") instanceof List<?> links && links.contains(link))) {
                out.root().append("links", link);
            }
            pool.put("via", name);
        }
    }

    private Mapping tls(ServerLine server, boolean http) {
        TlsOptions.check(server.options(), "server", server.line(), model);
        Mapping tls = trust(server, "ca", server.has("sni"), model);
        String sni = server.option("sni");
        String name = sni.matches("str\\([\\w.-]+\\)") ? sni.substring(4, sni.length() - 1) : null;
        // HAProxy verifies the name that it sends, and verifyhost only if it sends none.
        String fallback = server.options().get("verifyhost");
        tls.put("server-name", name == null ? fallback : name);
        if (name == null && fallback != null && !sni.isEmpty()) {
            out.needsAction(server.line(), pool, "SNI is the name in verifyhost; check that the server accepts it");
        }
        if (!tls.has("server-name")
                && !sni.isEmpty()
                && !tls.has("verify")
                && !server.address().isHostName()) {
            out.refused(server.line(), "the name to verify cannot come from the request; set tls.server-name");
        } else if (!tls.has("server-name") && !sni.isEmpty()) {
            out.needsAction(
                    server.line(), pool, "SNI is the endpoint's own name; if it needs another, set tls.server-name");
        }
        if (!tls.has("server-name")
                && servers.stream()
                        .anyMatch(other -> other.address().isHostName()
                                && !other.isSrv()
                                && other.address().host().contains("_"))) {
            // TLS cannot ask for a name with an underscore.
            tls.put("server-name", servers.get(0).address().host().replace('_', '-'));
        }
        String certificate = server.options().get("crt");
        return tls.put(
                        "certificate",
                        certificate == null
                                ? null
                                : LineOptions.file(certificate, model.global().value("crt-base")))
                .put("profile", TlsOptions.isModern(server.options()) ? "modern" : null)
                .put(
                        "alpn",
                        http || !server.has("alpn")
                                ? null
                                : List.of(server.option("alpn").split(",", -1)));
    }

    /** How a pool or its check verifies a server. HAProxy verifies only a name that it is given. */
    static Mapping trust(ServerLine server, String caKey, boolean hasSni, HaproxyModel model) {
        if (server.options()
                .getOrDefault("verify", model.global().value("ssl-server-verify"))
                .equals("none")) {
            return Mapping.of("verify", false);
        }
        String ca = server.options().getOrDefault("ca-file", "@system-ca");
        return Mapping.of(
                        caKey,
                        ca.equals("@system-ca")
                                ? null
                                : LineOptions.file(ca, model.global().value("ca-base")))
                .put("verify-name", (server.has("verifyhost") || hasSni) ? null : false);
    }

    /** A pool has one fixed limit. The lowest keeps every server within its own. */
    private void limits() {
        int most = servers.stream()
                .mapToInt(PoolSettings::limit)
                .filter(own -> own > 0)
                .min()
                .orElse(0);
        for (ServerLine server : servers) {
            if (server.has("minconn") || limit(server) != most) {
                out.needsAction(
                        server.line(),
                        pool,
                        "all endpoints have the lowest limit of any server; adjust limits.per-endpoint");
            } else if (server.has("maxqueue")) {
                out.differs(server.line(), pool, "all endpoints share one queue");
            }
        }
        if (most > 0) {
            pool.child("limits")
                    .put("per-endpoint", Math.min(most, 1_000_000))
                    .put("queue-timeout", model.timeout(backend, "queue", "connect"));
        }
    }

    private static int limit(ServerLine server) {
        return Stream.of("minconn", "maxconn")
                .filter(server::has)
                .mapToInt(name -> Words.number(server.option(name)))
                .filter(own -> own > 0)
                .min()
                .orElse(0);
    }

    /** HAProxy also marks a server down when it enters maintenance. */
    private void closeOn(boolean checked, boolean tiers) {
        List<String> events = new ArrayList<>();
        if (!serversWith("on-marked-down").isEmpty()) {
            events.addAll(checked ? List.of("down", "maintenance") : List.of("maintenance"));
        }
        List<ServerLine> returning = serversWith("on-marked-up");
        if (tiers && !returning.isEmpty()) {
            events.add("failback");
            out.differs(
                    returning.getFirst().line(),
                    pool,
                    "connections close whenever another tier gets the traffic, also in a failover or a drain");
        }
        pool.put("close-on", events.isEmpty() ? null : events);
    }

    private List<ServerLine> serversWith(String option) {
        return servers.stream().filter(server -> server.has(option)).toList();
    }

    private void failover() {
        ServerLine first = servers.get(0);
        boolean checked = pool.has("health-check");
        boolean several = servers.size() > 1 || first.line().name().equals("server-template");
        boolean tiers = servers.stream().anyMatch(server -> server.has("backup")) && several;
        Duration slowStart = first.has("slowstart") ? Words.time(first.option("slowstart")) : Duration.ZERO;
        Mapping failover = Mapping.of("overprovisioning", tiers ? "off" : null)
                .put("hold-down", tiers ? Duration.ZERO : null)
                .put("slow-start", several ? Words.between(Duration.ZERO, slowStart, Duration.ofHours(1)) : null)
                .put("panic-threshold", checked && model.isHttp(backend) ? "off" : null);
        pool.put("failover", failover.isEmpty() ? null : failover);
        List<ServerLine> observed = serversWith("observe");
        for (ServerLine server : observed) {
            server.options().hasAny("on-error|error-limit");
            out.differs(server.line(), pool, "failing traffic ejects an endpoint by Millrace's rules; see ejection");
        }
        if (observed.isEmpty() && several) {
            pool.put("ejection", "off");
        }
        closeOn(checked, tiers);
        for (ServerLine server : servers) {
            if (server.options().hasAny("send-proxy-v2-ssl.*")) {
                out.needsAction(
                        server.line(), pool, "the PROXY header has no TLS details; check that the server needs none");
            }
        }
    }

    /** Only the first live backup serves, so each gets a tier of its own, unless allbackups is set. */
    private void endpoints(int port, boolean single, HealthCheckTranslator check) {
        if (servers.get(0).isSrv()) {
            pool.child("discovery").put("srv", servers.get(0).address().host());
            return;
        }
        List<Object> primary = new ArrayList<>();
        List<List<Object>> backups = new ArrayList<>();
        Set<String> seen = new HashSet<>();
        for (ServerLine server : servers) {
            model.guard(server.line(), () -> {
                String address = server.addressFor(port).text();
                if (!seen.add(Words.lower(address).replaceFirst("^localhost:", "127.0.0.1:"))) {
                    out.differs(server.line(), pool, "left out, because an earlier server has the same address");
                } else if (!server.has("backup") || single) {
                    primary.add(endpoint(server, address, single, check));
                } else {
                    boolean oneZone =
                            backend.has("option allbackups") || model.spares().containsKey(backend);
                    if (backups.isEmpty() || (!oneZone && backups.size() < MAX_TIER)) {
                        backups.add(new ArrayList<>());
                    }
                    backups.get(backups.size() - 1).add(endpoint(server, address, false, check));
                }
            });
        }
        if (primary.isEmpty() && !backups.isEmpty()) {
            primary.addAll(backups.remove(0));
        }
        if (backups.isEmpty()) {
            pool.put("endpoints", primary);
            return;
        }
        pool.append("zones", Mapping.of("name", "primary").put("endpoints", primary));
        for (int tier = 1; tier <= backups.size(); tier++) {
            pool.append(
                    "zones",
                    Mapping.of("name", backups.size() == 1 ? "backup" : "backup-" + tier)
                            .put("tier", tier)
                            .put("endpoints", backups.get(tier - 1)));
        }
    }

    private Object endpoint(ServerLine server, String address, boolean single, HealthCheckTranslator check) {
        int weight = server.has("weight") && !single
                ? Math.min(256, Words.number(server.option("weight").replaceFirst("%$", "")))
                : 1;
        Mapping endpoint = Mapping.of("address", address)
                .put("weight", weight == 1 ? null : weight)
                .put("state", server.has("disabled") ? "maintenance" : null)
                .put("check-port", check.checkPort(server))
                .put("agent", agents.of(server));
        if (pool.get("affinity") instanceof Mapping affinity && affinity.has("cookie") && server.cookie() != null) {
            endpoint.put("cookie", server.cookie())
                    .put("resolve", server.address().isHostName() ? "first" : null);
        }
        if (server.address().host().isEmpty()) {
            out.needsAction(server.line(), pool, "127.0.0.1 stands for the address that the client connected to");
        } else if (server.address().isHostName() && server.line().name().equals("server")) {
            out.alwaysDiffers(server.line());
        }
        return endpoint.entries().size() == 1 ? address : endpoint;
    }
}

package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates a pool when a route first needs it, and fills all of them in once their listeners are known. */
@NullMarked
final class PoolTranslator {

    /** A backend, or one of its servers. The port is 0 unless a server follows the listener's. */
    private record PoolKey(ProxySection backend, @Nullable String server, int port) {}

    private record Draft(Mapping pool, List<ServerLine> servers, Set<BindContext> clients) {}

    private final HaproxyModel model;
    private final Map<PoolKey, Draft> drafts = new LinkedHashMap<>();
    private final Map<ProxySection, List<ServerLine>> servers = new HashMap<>();
    private final Set<ProxySection> entered = new HashSet<>();

    PoolTranslator(HaproxyModel model) {
        this.model = model;
    }

    /** Notes that a backend's rules are part of a route. */
    void enter(ProxySection backend) {
        entered.add(backend);
    }

    /** The name of the pool; null if it would have no endpoint. */
    @Nullable
    String use(ProxySection backend, @Nullable String server, BindContext bind) {
        boolean portless = !bind.http() && bind.port() != 0 && takesAnyPort(backend);
        Draft draft = draft(backend, server, portless ? BindContext.ANY_PORT : bind.port());
        if (draft == null) {
            return null;
        }
        draft.clients().add(bind);
        return Translation.nameOf(draft.pool());
    }

    /** Whether the backend's pool can serve all ports of a listener. */
    boolean servesRange(ProxySection backend, boolean http) {
        return !followsPort(backend) || (!http && takesAnyPort(backend));
    }

    boolean followsPort(ProxySection backend) {
        return servers(backend).stream().anyMatch(ServerLine::followsPort);
    }

    /** Whether its endpoints can do without ports: none has an offset, and a check has a port for each. */
    private boolean takesAnyPort(ProxySection backend) {
        List<ServerLine> all = servers(backend);
        boolean rulePort = backend.matching("(tcp|http)-check connect").stream()
                .limit(1)
                .anyMatch(rule -> rule.args().contains("port"));
        Predicate<String> listed =
                option -> all.stream().anyMatch(line -> line.options().lists(option));
        boolean checkHasPort =
                rulePort || all.stream().allMatch(line -> line.options().lists("port"));
        // An agent without a check gets a tcp check on the endpoint's own port.
        boolean needsOwnPort =
                (listed.test("check") || listed.test("track")) ? !checkHasPort : listed.test("agent-check");
        return !needsOwnPort
                && all.stream()
                        .allMatch(line ->
                                line.followsPort() && line.address().port().matches("0?"));
    }

    /** Endpoints get a port if their listeners have only one. */
    private static int port(PoolKey key, Draft draft) {
        List<Integer> ports =
                draft.clients().stream().map(BindContext::port).distinct().toList();
        return key.port() == BindContext.ANY_PORT && ports.size() == 1 ? ports.getFirst() : key.port();
    }

    private @Nullable Draft draft(ProxySection backend, @Nullable String server, int listenerPort) {
        List<ServerLine> chosen = servers(backend).stream()
                .filter(line -> server == null || line.name().equals(server))
                .toList();
        if (chosen.isEmpty() || backend.has("disabled")) {
            return null;
        }
        int port = chosen.stream().anyMatch(ServerLine::followsPort) ? listenerPort : 0;
        boolean first = drafts.keySet().stream().noneMatch(key -> key.backend().equals(backend));
        String name = backend.name()
                + (server != null ? "-" + server : first || port == 0 ? "" : "-" + (port < 0 ? "ports" : port));
        return drafts.computeIfAbsent(
                new PoolKey(backend, server, port),
                key -> new Draft(model.out().addPool(name), chosen, new LinkedHashSet<>()));
    }

    List<ServerLine> servers(ProxySection backend) {
        return servers.computeIfAbsent(backend, key -> {
            List<ServerLine> lines = new ArrayList<>();
            backend.matching("server|server-template")
                    .forEach(line -> model.guard(line, () -> lines.add(ServerLine.read(line, backend, model))));
            ProxySection spare = model.spares().get(backend);
            if (spare != null) {
                enter(spare);
                spare.matching("server|server-template")
                        .forEach(line -> model.guard(
                                line,
                                () -> lines.add(
                                        ServerLine.read(line, spare, model).asBackup())));
            }
            return lines;
        });
    }

    void finish() {
        for (ProxySection backend : model.backends().values()) {
            if (!entered.contains(backend) && !backend.has("bind") && backend.hasServers()) {
                if (model.frontends().isEmpty() && backend.hasDenials()) {
                    model.out()
                            .refusedGuard(
                                    backend.header(),
                                    "its rules need a listener; import its frontend together with it");
                } else if (backend.header().name().equals("backend")) {
                    model.out().differs(backend.header(), "no route leads here, so any rules of it are left out");
                }
                if (drafts.keySet().stream().noneMatch(key -> key.backend().equals(backend))
                        && servers(backend).stream().noneMatch(ServerLine::followsPort)) {
                    draft(backend, null, 0);
                }
            }
        }
        Set<ServerLine> limited = new HashSet<>();
        for (Draft draft : drafts.values()) {
            for (ServerLine server : draft.servers()) {
                if (!server.option("maxconn").matches("0?") && !limited.add(server)) {
                    model.out()
                            .refusedGuard(
                                    server.line(),
                                    "it is in several pools, which would each count alone; divide limits.per-endpoint");
                }
            }
        }
        drafts.forEach((key, draft) -> new PoolSettings(model, this, key.backend(), draft.servers(), draft.pool())
                .write(draft.clients(), port(key, draft), key.server() != null));
        drafts.forEach((key, draft) -> {
            key.backend().add(ProxySection.Role.POOL);
            WithoutEffect.reportOptions(
                    draft.servers(),
                    key.backend().is(ProxySection.Role.FORWARDS)
                            && key.backend().has("cookie"),
                    model.out());
        });
    }
}

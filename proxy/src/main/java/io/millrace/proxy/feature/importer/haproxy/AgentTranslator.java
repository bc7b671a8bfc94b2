package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Translates {@code agent-check}: into the pool's health check if all servers agree, and else into their endpoints. */
@NullMarked
final class AgentTranslator {

    private final HaproxyModel model;
    private final Mapping pool;
    private final Map<ServerLine, Mapping> agents = new HashMap<>();

    AgentTranslator(HaproxyModel model, Mapping pool) {
        this.model = model;
        this.pool = pool;
    }

    /** Call it after the pool's health check is written. */
    void write(List<ServerLine> servers) {
        for (ServerLine server : servers) {
            if (server.has("agent-check")) {
                try {
                    agents.put(server, agent(server));
                } catch (Untranslatable e) {
                    model.out().refusedGuard(server.line(), e.whatToDo());
                }
            }
        }
        ServerLine first =
                servers.stream().filter(agents::containsKey).findFirst().orElse(null);
        if (first == null) {
            return;
        }
        if (!pool.has("health-check")) {
            pool.child("health-check").put("type", "tcp");
            model.out().differs(first.line(), pool, "an agent needs a health check, so the servers get a tcp check");
        }
        model.out().differs(first.line(), pool, "an agent's maxconn is ignored, and 0% makes a server a last resort");
        Mapping shared = agents.get(first);
        if (servers.stream().allMatch(server -> Objects.equals(agents.get(server), shared))) {
            pool.child("health-check").put("agent", shared);
            agents.clear();
        }
    }

    /** The endpoint's own {@code agent}; null if it needs none. */
    @Nullable
    Mapping of(ServerLine server) {
        return agents.get(server);
    }

    /** In HAProxy, the addr and port of the health check are also the defaults of the agent. */
    private Mapping agent(ServerLine server) {
        String written = Objects.requireNonNullElse(server.options().either("agent-addr", "addr"), "");
        HaproxyAddress address = written.isEmpty() ? null : HaproxyAddress.parse(written);
        String port = server.options().either("agent-port", "port");
        int number = port != null ? Words.number(port) : address == null ? 0 : address.portNumber();
        if (number < 1 || number > 65_535) {
            throw new Untranslatable("the agent has no port; write agent-port");
        }
        if (address == null && pool.get("health-check") instanceof Mapping check && check.has("address")) {
            // A connect rule has moved the check, but not the agent.
            address = server.address();
        }
        String host = address == null ? null : address.host().replaceAll("[\\[\\]]", "");
        if (host == null ? server.address().isUnix() : IpLiteral.parseOrNull(host) == null) {
            throw new Untranslatable("the agent needs an IP address; write it in agent-addr");
        }
        if (server.has("disabled")) {
            model.out().needsAction(server.line(), pool, "an agent cannot end this maintenance; remove the state");
        }
        String send = server.option("agent-send");
        return Mapping.of("port", number)
                .put("address", host)
                .put("interval", HealthCheckTranslator.interval(server, "agent-inter"))
                .put("send", send.isEmpty() ? null : escaped(send));
    }

    /** The lexer keeps each \xNN as one character. A variable stays one. */
    private static String escaped(String text) {
        StringBuilder out = new StringBuilder();
        Words.expandable(text)
                .chars()
                .forEach(each -> out.append(
                        each == '\n' || (each >= ' ' && each <= '~' && each != '\\')
                                ? Character.toString(each)
                                : "\\x%02x".formatted(each)));
        return out.toString();
    }
}

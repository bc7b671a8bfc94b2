package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A build of Caddy. Without plugins it has no TCP proxy, TCP check, rate limit or cache. */
@NullMarked
record Caddy(String name, String program) implements Contender {
    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        return Set.of(
                Door.HTTP,
                Door.H2,
                Door.TLS,
                Door.PRODUCTION,
                Door.PRODUCTION_TLS,
                Door.HTTP3,
                Door.STATIC,
                Door.STATIC_TLS,
                Door.COMPRESSION,
                Door.HTTP_CHECKS,
                Door.SITES);
    }

    @Override
    public String version() {
        return "Caddy "
                + Commands.firstLine(Path.of("."), "unknown", program, "version")
                        .replaceAll(" .*", "");
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        Path file = lab.fill(group, "Caddyfile", name, backendPort, Map.of());
        String home = lab.file(name).toString();
        return lab.launchProxy(
                name,
                List.of(program, "run", "--adapter", "caddyfile", "--config", file.toString()),
                Map.of("XDG_DATA_HOME", home, "XDG_CONFIG_HOME", home),
                Door.select(doors(), group));
    }
}

package io.millrace.bench.compare;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A build of Caddy. It takes part only in the HTTP/3 study. */
@NullMarked
record Caddy(String name, String program) implements Contender {
    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        return Set.of(Door.HTTP3);
    }

    @Override
    public String version() {
        return "Caddy "
                + Commands.firstLine(Path.of("."), "unknown", program, "version")
                        .replaceAll(" .*", "");
    }

    @Override
    public Server start(Lab lab, int backendPort, String jvmOptions) {
        Path file = lab.fill("production-Caddyfile", name, backendPort, Map.of());
        String home = lab.file(name).toString();
        return lab.launchProxy(
                name,
                List.of(program, "run", "--adapter", "caddyfile", "--config", file.toString()),
                Map.of("XDG_DATA_HOME", home, "XDG_CONFIG_HOME", home),
                doors());
    }

    @Override
    public Server startHttp3(Lab lab) {
        return start(lab, lab.productionPort(), "");
    }
}

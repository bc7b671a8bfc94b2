package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** A build of Traefik. Its entry points and logs are flags; its routes come from a file in {@code bench/peers}. */
@NullMarked
record Traefik(String name, String program) implements Contender {
    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        return Set.of(
                Door.HTTP,
                Door.TCP,
                Door.TCP_HALF_CLOSE,
                Door.H2,
                Door.TLS,
                Door.POLICIES,
                Door.PRODUCTION,
                Door.PRODUCTION_TLS,
                Door.HTTP3,
                Door.TCP_CHECKS,
                Door.HTTP_CHECKS,
                Door.SITES);
    }

    @Override
    public String version() {
        return "Traefik "
                + Commands.firstLine(Path.of("."), "unknown", program, "version")
                        .replaceAll(".* ", "");
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        List<String> command = new ArrayList<>(List.of(
                program,
                "--global.checkNewVersion=false",
                "--global.sendAnonymousUsage=false",
                "--providers.file.filename=" + lab.fill(group, "traefik.yaml", name, backendPort, Map.of())));
        Set<Door> doors = Door.select(doors(), group);
        lab.ports(name, doors)
                .forEach((door, port) -> command.add(
                        "--entryPoints." + door.name().toLowerCase(Locale.ROOT) + ".address=127.0.0.1:" + port));
        if (group == Door.Group.HTTP3) {
            command.add("--entryPoints.http3.http3=true");
        }
        if (group == Door.Group.PRODUCTION
                || group == Door.Group.HTTP3
                || (group == Door.Group.MINIMAL && lab.settings().accessLogs())) {
            command.add("--accessLog.filePath=" + lab.file(name + "-access.log"));
            command.add("--accessLog.bufferingSize=100");
        }
        return lab.launchProxy(name, command, Map.of(), doors);
    }
}

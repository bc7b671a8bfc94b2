package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.NginxBuild;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A build of HAProxy or nginx, with a configuration of {@code bench/peers}.
 *
 * @param program a path, or a name on the PATH
 */
record Peer(String name, Kind kind, String program) implements Contender {
    static final Peer HAPROXY = new Peer("haproxy", Kind.HAPROXY, "haproxy");
    static final Peer NGINX = new Peer("nginx", Kind.NGINX, "nginx");

    enum Kind {
        HAPROXY,
        NGINX,
        /** A build that is there only because the others lack HTTP/3. */
        NGINX_FOR_HTTP3
    }

    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        Set<Door> doors = EnumSet.complementOf(EnumSet.of(Door.SCRAPE));
        doors.removeIf(door -> switch (kind) {
            case HAPROXY -> door.group() == Door.Group.CONTENT;
            case NGINX -> door == Door.TCP_CHECKS || door == Door.HTTP_CHECKS;
            case NGINX_FOR_HTTP3 -> door != Door.HTTP3;
        });
        if (!hasHttp3()) {
            doors.remove(Door.HTTP3);
        }
        return doors;
    }

    private boolean hasHttp3() {
        return kind == Kind.HAPROXY
                ? Commands.output(10, List.of(program, "-vv")).contains(" +QUIC ")
                : Commands.output(10, List.of(program, "-V")).contains("--with-http_v3_module");
    }

    @Override
    public String version() {
        return Commands.firstLine(Path.of("."), name + " of unknown version", program, "-v")
                .replaceAll(" - .*", "")
                .replace("nginx version: ", "");
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        List<String> command = switch (kind) {
            case HAPROXY -> {
                if (group == Door.Group.SITES) {
                    lab.fill(group, "haproxy.map", name, backendPort, Map.of());
                }
                Path file = lab.fill(group, "haproxy.cfg", name, backendPort, Map.of());
                yield List.of(program, "-db", "-f", file.toString());
            }
            case NGINX, NGINX_FOR_HTTP3 -> {
                Path file = lab.fill(
                        group,
                        "nginx.conf",
                        name,
                        backendPort,
                        Map.of("LOAD_STREAM", NginxBuild.loadStreamModule(program)));
                // Some builds default to a group "nobody", which Debian lacks. Without root, nginx ignores the
                // directive.
                yield List.of(program, "-e", "stderr", "-g", "user root;", "-c", file.toString());
            }
        };
        return lab.launchProxy(name, command, Map.of(), Door.select(doors(), group));
    }
}

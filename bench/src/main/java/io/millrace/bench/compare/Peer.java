package io.millrace.bench.compare;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
        NGINX
    }

    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        Set<Door> doors = EnumSet.allOf(Door.class);
        if (kind == Kind.HAPROXY) {
            doors.removeIf(door -> door.group() == Door.Group.CONTENT);
        }
        if (kind == Kind.HAPROXY || !Commands.output(10, List.of(program, "-V")).contains("--with-http_v3_module")) {
            doors.remove(Door.HTTP3);
        }
        return doors;
    }

    @Override
    public String version() {
        return Commands.firstLine(Path.of("."), name + " of unknown version", program, "-v")
                .replaceAll(" - .*", "")
                .replace("nginx version: ", "");
    }

    @Override
    public Server start(Lab lab, int backendPort, String jvmOptions) {
        return launch(lab, "", backendPort, Door.Group.MINIMAL);
    }

    @Override
    public Server startProduction(Lab lab) {
        return launch(lab, "production-", lab.productionPort(), Door.Group.PRODUCTION);
    }

    @Override
    public Server startContent(Lab lab) {
        return launch(lab, "content-", lab.backendPort(), Door.Group.CONTENT);
    }

    @Override
    public Server startHttp3(Lab lab) {
        return launch(lab, "production-", lab.productionPort(), Door.Group.HTTP3);
    }

    private Server launch(Lab lab, String templatePrefix, int backendPort, Door.Group group) {
        List<String> command = switch (kind) {
            case HAPROXY -> {
                Path file = lab.fill(templatePrefix + "haproxy.cfg", name, backendPort, Map.of());
                yield List.of(program, "-db", "-f", file.toString());
            }
            case NGINX -> {
                Map<String, String> own =
                        Map.of("LOAD_STREAM", loadStreamModule(), "IF_HTTP3", group == Door.Group.HTTP3 ? "" : "#");
                Path file = lab.fill(templatePrefix + "nginx.conf", name, backendPort, own);
                // Some builds default to a group "nobody", which Debian lacks. Without root, nginx ignores the
                // directive.
                yield List.of(program, "-e", "stderr", "-g", "user root;", "-c", file.toString());
            }
        };
        return lab.launchProxy(name, command, Map.of(), Door.select(doors(), group));
    }

    /** The directive that loads the stream module of this nginx; empty if it has no such file, as when the module is built in. */
    private String loadStreamModule() {
        String build = Commands.output(10, List.of(program, "-V"));
        Path module = Path.of(buildOption(build, "prefix", "/usr/local/nginx"))
                .resolve(buildOption(build, "modules-path", "modules"))
                .resolve("ngx_stream_module.so");
        return Files.exists(module) ? "load_module " + module + ";" : "";
    }

    private static String buildOption(String build, String name, String otherwise) {
        Matcher option = Pattern.compile("--" + name + "=(\\S+)").matcher(build);
        return option.find() ? option.group(1) : otherwise;
    }
}

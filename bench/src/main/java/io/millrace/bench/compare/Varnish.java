package io.millrace.bench.compare;

import io.millrace.bench.compare.host.Commands;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Varnish with its built-in VCL. It takes part only in the study of cache hits over HTTP/1.1, as it has no TLS. */
@NullMarked
record Varnish() implements Contender {
    @Override
    public String name() {
        return "varnish";
    }

    @Override
    public Side side() {
        return Side.PEER;
    }

    @Override
    public Set<Door> doors() {
        return Set.of(Door.CACHE);
    }

    @Override
    public String version() {
        return Commands.firstLine(Path.of("."), "varnish of unknown version", "varnishd", "-V")
                .replaceAll(".*\\((\\S+) .*", "$1");
    }

    @Override
    public Server start(Lab lab, Door.Group group, int backendPort, String jvmOptions) {
        List<String> command = new ArrayList<>(List.of("varnishd", "-j", "none", "-F", "-T", "none"));
        command.addAll(List.of("-n", lab.file("varnish").toString(), "-s", "malloc,256m"));
        command.addAll(List.of("-a", "127.0.0.1:" + lab.ports(name(), doors()).get(Door.CACHE)));
        command.addAll(List.of("-b", "127.0.0.1:" + backendPort));
        // One pool for one core. The shared log is a mapped file: a small one causes few page faults on a disk.
        command.addAll(List.of("-p", "thread_pools=1", "-p", "vsl_space=1M"));
        return lab.launchProxy(name(), command, Map.of(), doors());
    }
}

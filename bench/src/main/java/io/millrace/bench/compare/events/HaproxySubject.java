package io.millrace.bench.compare.events;

import io.millrace.bench.compare.host.Commands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** HAProxy. In a reload as in an upgrade, a new process takes the listening sockets and asks the old one to finish. */
@NullMarked
record HaproxySubject(Rig rig, String program) implements Subject {
    private static final String LOG = "access.log";

    @Override
    public String version() {
        return Commands.firstLine(Path.of("."), "HAProxy", program, "-v").replaceAll("version |-.*", "");
    }

    @Override
    public Path configure(String name, int revision) {
        return rig.fill("events-haproxy.cfg", name, Map.of("REVISION", revision));
    }

    @Override
    public ProcessHandle start(Path configuration) throws IOException {
        rig.fill("sites-haproxy.map", "sites.map", Map.of());
        ProcessHandle process =
                rig.launch(LOG, rig.onProxyCore(List.of(program, "-db", "-f", configuration.toString())));
        rig.await(process, LOG, () -> rig.responds("ready"));
        return process;
    }

    @Override
    public ProcessHandle reload(ProcessHandle serving, Path configuration) throws IOException {
        String socket = rig.file("haproxy.sock").toString();
        List<String> command = List.of(
                program, "-db", "-f", configuration.toString(), "-x", socket, "-sf", Long.toString(serving.pid()));
        ProcessHandle successor = rig.launch(LOG, rig.onProxyCore(command));
        rig.await(successor, LOG, () -> Rig.hasEnded(serving));
        return successor;
    }

    @Override
    public ProcessHandle upgrade(ProcessHandle serving, Path configuration) throws IOException {
        return reload(serving, configuration);
    }
}

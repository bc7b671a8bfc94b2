package io.millrace.bench.compare.events;

import io.millrace.bench.compare.host.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** nginx. A reload replaces the worker, and an upgrade the master process too. */
@NullMarked
record NginxSubject(Rig rig, String program) implements Subject {
    private static final String LOG = "nginx.log";
    private static final String PID = "nginx.pid";

    @Override
    public String version() {
        return Commands.firstLine(Path.of("."), "nginx", program, "-v").replaceAll(".*/", "nginx ");
    }

    @Override
    public Path configure(String name, int revision) {
        return rig.fill("events-nginx.conf", name, Map.of("REVISION", revision));
    }

    @Override
    public ProcessHandle start(Path configuration) throws IOException {
        Files.deleteIfExists(rig.file(PID));
        Commands.output(
                Rig.PATIENCE_SECONDS,
                rig.onProxyCore(List.of(program, "-e", rig.file(LOG).toString(), "-c", configuration.toString())));
        return awaitMaster("");
    }

    private ProcessHandle awaitMaster(String oldPid) {
        Rig.await("a new nginx", () -> !List.of("", oldPid).contains(rig.read(PID)));
        ProcessHandle master =
                rig.adopt(ProcessHandle.of(Long.parseLong(rig.read(PID).trim())).orElseThrow());
        rig.await(master, LOG, () -> master.children().findAny().isPresent());
        return master;
    }

    @Override
    public ProcessHandle reload(ProcessHandle serving, Path configuration) {
        List<ProcessHandle> workers = serving.children().toList();
        Rig.signal("HUP", serving);
        rig.await(serving, LOG, () -> workers.stream().allMatch(Rig::hasEnded));
        return serving;
    }

    @Override
    public ProcessHandle upgrade(ProcessHandle serving, Path configuration) {
        String oldPid = rig.read(PID);
        Rig.signal("USR2", serving);
        ProcessHandle successor = awaitMaster(oldPid);
        Rig.signal("QUIT", serving);
        rig.await(successor, LOG, () -> Rig.hasEnded(serving));
        return successor;
    }
}

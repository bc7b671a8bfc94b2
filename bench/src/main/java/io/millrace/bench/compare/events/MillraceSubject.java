package io.millrace.bench.compare.events;

import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.Commands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The Millrace of a built tree. A {@code standby} has {@code node.warm-up: on}. */
@NullMarked
record MillraceSubject(Rig rig, Path tree, boolean standby) implements Subject {
    private static final String LOG = "millrace.log";
    private static final Pattern STARTED = Pattern.compile("started process ([0-9]+)\n");
    private static final Pattern WARMING = Pattern.compile("\"warmUp\"\\s*:\\s*\\{[^}]*\"warming\"");

    /** Builds missing class archives, also that of a successor. */
    static MillraceSubject prepare(Rig rig, Path tree, boolean standby) throws IOException {
        String program = tree + "/bin/millrace";
        String archive = "MILLRACE_ARCHIVE=" + System.getenv().getOrDefault("MILLRACE_ARCHIVE", "now");
        for (String command : List.of("run", "upgrade")) {
            Commands.output(
                    Rig.PATIENCE_SECONDS, List.of("env", "MILLRACE_JVM_OPTS=", archive, program, command, "--help"));
        }
        return new MillraceSubject(rig, tree, standby);
    }

    @Override
    public String version() {
        return ("Millrace " + Commands.firstLine(tree, "", "git", "rev-parse", "--short", "HEAD")).trim();
    }

    @Override
    public Path configure(String name, int revision) {
        return rig.fill(
                "events-millrace.yaml", name, Map.of("REVISION", revision, "IF_STANDBY", Template.onlyIf(standby)));
    }

    private List<String> command(String verb, Path configuration) {
        return rig.onProxyCore(List.of(
                "env",
                "MILLRACE_RUNTIME_DIR=" + rig.file("run"),
                "MILLRACE_JVM_OPTS=-Xlog:safepoint:file=" + rig.file("pauses-%p.log") + ":uptime:filecount=0 "
                        + System.getenv().getOrDefault("MILLRACE_JVM_OPTS", ""),
                tree + "/bin/millrace",
                verb,
                configuration.toString()));
    }

    @Override
    public ProcessHandle start(Path configuration) throws IOException {
        Files.deleteIfExists(rig.file(LOG));
        ProcessHandle node = rig.launch(LOG, command("run", configuration));
        rig.await(node, LOG, () -> rig.responds("ready"));
        return node;
    }

    @Override
    public void awaitStandby() {
        if (standby) {
            Rig.await("the warm-up", () -> {
                // The status of many sites takes CPU time from the warm-up.
                LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(2));
                rig.fetch("status");
                return !WARMING.matcher(rig.read("status")).find();
            });
        }
    }

    @Override
    public ProcessHandle reload(ProcessHandle serving, Path configuration) {
        int logged = rig.read(LOG).length();
        Rig.signal("HUP", serving);
        rig.await(serving, LOG, () -> rig.read(LOG).indexOf("configuration reloaded", logged) >= 0);
        return serving;
    }

    @Override
    public ProcessHandle upgrade(ProcessHandle serving, Path configuration) throws IOException {
        ProcessHandle command = rig.launch(LOG, command("upgrade", configuration));
        Matcher started = STARTED.matcher("");
        rig.await(command, LOG, () -> started.reset(rig.read(LOG)).find());
        ProcessHandle successor =
                rig.adopt(ProcessHandle.of(Long.parseLong(started.group(1))).orElseThrow());
        rig.await(successor, LOG, () -> Rig.hasEnded(command) && Rig.hasEnded(serving));
        return successor;
    }

    @Override
    public String pauseLog(ProcessHandle serving) {
        return rig.read("pauses-" + serving.pid() + ".log");
    }
}

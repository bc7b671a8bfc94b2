package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the common commands, so that the JVM records their classes for the client's class archive. The node that they ask
 * is another process, because Java loads every class of an archive at each start.
 */
@NullMarked
public final class ClientTraining {

    private static final String CONFIGURATION = """
            node: { state-dir: off, transport: nio }
            admin: { bind: "127.0.0.1:0" }
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web } ]
            pools: [ { name: web, zones: [ { name: a, endpoints: [ "127.0.0.1:1", "127.0.0.1:2" ] } ] } ]
            """;

    private static final Pattern ADMIN = Pattern.compile("admin on (127\\.0\\.0\\.1:[0-9]+)");

    private static final List<String> COMMANDS = List.of(
            "ctl status",
            "ctl status --json",
            "ctl endpoints web",
            "ctl drain web/127.0.0.1:1",
            "ctl events",
            "ctl connections",
            "ctl reload");

    private ClientTraining() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        Main.prepareProcess();
        Path file = Files.writeString(Files.createTempFile("millrace-training", ".yaml"), CONFIGURATION);
        Process node = start(file);
        try {
            String address = node.inputReader()
                    .lines()
                    .peek(System.err::println)
                    .map(ADMIN::matcher)
                    .filter(Matcher::find)
                    .map(line -> line.group(1))
                    .findFirst()
                    .orElseThrow(() -> new IOException("the node did not start"));
            Main.main(new String[] {"--version"});
            run("upgrade --help");
            for (String command : COMMANDS) {
                run(command + " --address " + address);
            }
        } finally {
            node.destroyForcibly().waitFor();
            Files.delete(file);
        }
        System.exit(ExitCode.FINE);
    }

    /** A node that also ends when its parent is killed. */
    static final class TrainingNode {
        private TrainingNode() {}

        static void main(String[] args) throws InterruptedException {
            ProcessHandle.current().parent().ifPresent(parent -> {
                var unused = parent.onExit().thenRun(() -> Runtime.getRuntime().halt(ExitCode.FAILED));
            });
            Main.main(args);
        }
    }

    private static Process start(Path file) throws IOException {
        ProcessBuilder node = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Dmillrace.rehearsal.exchanges=0",
                        "-Djava.library.path=" + System.getProperty("java.library.path"),
                        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        TrainingNode.class.getName(),
                        "run",
                        file.toString())
                .redirectErrorStream(true);
        // It must not inherit the user's predecessor, systemd socket or JVM options. Java reads paths by the locale.
        node.environment().keySet().removeIf(name -> !name.matches("LANG|LC_.*|LD_LIBRARY_PATH"));
        node.environment().put("MILLRACE_RUNTIME_DIR", file.resolveSibling("").toString());
        return node.start();
    }

    private static void run(String command) throws IOException {
        PrintWriter err = new PrintWriter(System.err, true, System.err.charset());
        if (Commands.execute(new PrintWriter(Writer.nullWriter()), err, command.split(" ", -1)) != ExitCode.FINE) {
            throw new IOException("millrace " + command + " failed");
        }
    }
}

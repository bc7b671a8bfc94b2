package io.millrace.bench.compare.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;

/** Runs a study in a network namespace of its own, which has only loopback. */
@NullMarked
public final class OwnNetwork {
    private static final String ISOLATED = "millrace.compare.isolated";

    private OwnNetwork() {}

    public static boolean isEntered() {
        return Boolean.getBoolean(ISOLATED);
    }

    /** Repeats the command line in a new JVM there, and returns its exit code. */
    public static int rerun(CommandSpec spec, String... jvmOptions) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("unshare", "--net", System.getProperty("java.home") + "/bin/java"));
        command.addAll(List.of(jvmOptions));
        command.addAll(List.of(
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-D" + ISOLATED + "=true",
                "-cp",
                System.getProperty("java.class.path"),
                spec.root().userObject().getClass().getName()));
        command.addAll(spec.root().commandLine().getParseResult().originalArgs());
        Process child = new ProcessBuilder(command).redirectErrorStream(true).start();
        Runtime.getRuntime().addShutdownHook(new Thread(child::destroy));
        child.inputReader(StandardCharsets.UTF_8)
                .lines()
                .forEach(spec.commandLine().getOut()::println);
        return child.waitFor();
    }
}

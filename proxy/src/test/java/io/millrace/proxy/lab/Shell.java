package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A way to run shell scripts: on this machine, or behind a prefix such as {@code chroot DIRECTORY}. */
public record Shell(List<String> prefix) {
    public static final Shell HOST = new Shell(List.of());

    private static final long BOUND_SECONDS = 900;

    /** A finished script, with standard output and error merged. */
    public record Result(int exit, String output) {}

    /** This shell with another command, such as {@code env A=B}, in front of each script. */
    public Shell through(String... wrapper) {
        List<String> longer = new ArrayList<>(prefix);
        longer.addAll(List.of(wrapper));
        return new Shell(longer);
    }

    /** Starts {@code script} with {@code arguments} as $1, $2 and so on. It ends at the first failed command. */
    public ChildProcess start(String script, Object... arguments) throws IOException {
        List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of("sh", "-ec", script, "sh"));
        for (Object argument : arguments) {
            command.add(argument.toString());
        }
        return new ChildProcess(
                Map.of("PATH", System.getenv("PATH") + ":/usr/sbin:/sbin"), command.toArray(String[]::new));
    }

    public Result attempt(String script, Object... arguments) throws IOException, InterruptedException {
        try (ChildProcess process = start(script, arguments)) {
            return new Result(process.awaitExit(BOUND_SECONDS), String.join("\n", process.lines()));
        }
    }

    /** The output of a script that must succeed. */
    public String run(String script, Object... arguments) throws IOException, InterruptedException {
        Result result = attempt(script, arguments);
        assertThat(result.exit()).as("%s%n%s", script, result.output()).isZero();
        return result.output();
    }
}

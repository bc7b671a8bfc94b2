package io.millrace.proxy.cli;

import io.millrace.proxy.cli.upgrade.UpgradeClient;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ConfigArgument;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace upgrade FILE}: replaces the running node with a process of this installation. */
@NullMarked
@SuppressWarnings("NullAway.Init")
@Command(
        name = "upgrade",
        description = {
            "Replace the node that runs a file with a process of this installation."
                    + " Plain connections move to it, and the others drain.",
            "Run it as the node's user or as root. It exits with 0 only if the new process has taken over, and with 3"
                    + " if no running node can hand over."
        },
        mixinStandardHelpOptions = true)
final class UpgradeCommand implements Callable<Integer> {

    @Mixin
    private ConfigArgument argument;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "How long the new process may take to start (default: 3m).")
    private String timeout = "3m";

    @Option(
            names = "--drain",
            paramLabel = "TIME",
            description = "How long the old process serves the connections that cannot move"
                    + " (default: node.shutdown-grace, and up to 1h while they carry data or await a response).")
    private @Nullable String drain;

    @Option(names = "--pid", paramLabel = "PID", description = "The node to upgrade, if several run the file.")
    private @Nullable Long pid;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandFailure {
        Duration startLimit = duration("--timeout", timeout, "1s", "1h");
        Duration drainLimit = drain == null ? null : duration("--drain", drain, "0s", "24h");
        Path launcher = LauncherPath.find();
        if (launcher == null) {
            throw CommandFailure.misused("this installation has no bin/millrace for the node to start");
        }
        return new UpgradeClient(argument.file(), pid, System.getenv())
                .run(
                        List.of(launcher.toString()),
                        startLimit,
                        drainLimit,
                        spec.commandLine().getOut(),
                        spec.commandLine().getErr());
    }

    private static Duration duration(String option, String text, String min, String max) throws CommandFailure {
        Duration parsed = Durations.parseOrNull(text, min, max);
        if (parsed == null) {
            throw CommandFailure.misused(
                    option + ": \"" + text + "\" (expected: a time from " + min + " to " + max + ", such as 30s)");
        }
        return parsed;
    }
}

package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.ConfigArgument;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code millrace run FILE}: a node in the foreground until a signal ends it. */
@Command(
        name = "run",
        description = {
            "Run the load balancer with a configuration file.",
            "SIGHUP reloads the file. SIGTERM or SIGINT starts a graceful shutdown; a second signal exits" + " at once."
        },
        mixinStandardHelpOptions = true)
final class RunCommand implements Callable<Integer> {
    @Mixin
    private ConfigArgument argument;

    @Mixin
    private LogOptions log;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
        log.apply();
        return Foreground.run(
                argument.file(),
                spec.root().commandLine().getParseResult().originalArgs(),
                spec.commandLine().getErr());
    }
}

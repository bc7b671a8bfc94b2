package io.millrace.proxy.cli;

import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.FatalError;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The {@code millrace} command line with all its commands. Errors: as for {@link Main}.
 */
@Command(
        name = "millrace",
        description = "A load balancer for HTTP, TCP, TLS and UDP.",
        mixinStandardHelpOptions = true,
        versionProvider = Commands.BuiltVersions.class,
        synopsisSubcommandLabel = "COMMAND")
public final class Commands implements Runnable {
    @Spec
    private CommandSpec spec;

    /** All commands, with those of the features. */
    static CommandLine commandLine() {
        List<Feature> features = Extensions.of(Feature.class);
        CommandLine ctl = new CommandLine(new CtlCommand());
        features.forEach(feature -> feature.ctlCommands().forEach(ctl::addSubcommand));
        CommandLine root = new CommandLine(new Commands());
        List.of(
                        new DemoCommand(),
                        new ProxyCommand(),
                        new RunCommand(),
                        new CheckCommand(),
                        new UpgradeCommand(),
                        ctl,
                        new TopCommand())
                .forEach(root::addSubcommand);
        features.forEach(feature -> feature.commands().forEach(root::addSubcommand));
        List.of(new SchemaCommand(), new ArchiveCommand(), new VersionCommand()).forEach(root::addSubcommand);
        return root;
    }

    /** The exit code of a command line whose output goes to {@code out} and {@code err}. */
    public static int execute(PrintWriter out, PrintWriter err, String... args) {
        return commandLine()
                .setOut(out)
                .setErr(err)
                .setExpandAtFiles(false)
                .setParameterExceptionHandler(Commands::explain)
                .setExecutionExceptionHandler(Commands::tell)
                .execute(args);
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "no command");
    }

    /** The version for {@code --version}. */
    static final class BuiltVersions implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return Versions.lines().toArray(String[]::new);
        }
    }

    /** What a command could not do is one line; anything else is a bug, with its stack. */
    private static int tell(Exception failure, CommandLine command, CommandLine.ParseResult parsed) throws Exception {
        if (failure instanceof CommandFailure known) {
            FatalError.print(Harmless.line(known.getMessage()), command.getErr());
            return known.exitCode();
        }
        if (ProcessLog.isJson()) {
            FatalError.printJson(failure, command.getErr());
            return ExitCode.FAILED;
        }
        throw failure;
    }

    private static int explain(ParameterException wrong, String[] args) {
        CommandLine command = wrong.getCommandLine();
        PrintWriter err = command.getErr();
        err.println("millrace: " + wrong.getMessage());
        String advice = wrong instanceof UnmatchedArgumentException unknown
                        && !unknown.getUnmatched().isEmpty()
                ? CommandHabits.advice(command, unknown.getUnmatched().get(0))
                : null;
        if (advice == null) {
            UnmatchedArgumentException.printSuggestions(wrong, err);
        } else {
            err.println(advice);
        }
        err.print(command.getUsageMessage());
        err.flush();
        return ExitCode.MISUSED;
    }
}

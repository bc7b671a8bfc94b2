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
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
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
    /** The default of {@link Command#name}. */
    private static final String UNNAMED = "<main class>";

    @Spec
    private CommandSpec spec;

    /** All commands, with those of the features. */
    static CommandLine commandLine() {
        return commandLine(name -> true);
    }

    private static CommandLine commandLine(Predicate<String> wanted) {
        List<Feature> features = Extensions.of(Feature.class);
        CommandLine root = new CommandLine(new Commands());
        add(
                root,
                wanted,
                List.of(
                        new DemoCommand(),
                        new ProxyCommand(),
                        new RunCommand(),
                        new CheckCommand(),
                        new UpgradeCommand()));
        if (wanted.test("ctl")) {
            CommandLine ctl = new CommandLine(new CtlCommand());
            List<Object> core = new ArrayList<>(CommandLine.getCommandMethods(CtlCommand.class, null));
            core.addAll(OverrideCommands.all());
            core.sort(Comparator.comparing(Commands::nameOf));
            add(ctl, wanted, core);
            features.forEach(feature -> add(ctl, wanted, feature.ctlCommands()));
            root.addSubcommand(ctl);
        }
        add(root, wanted, List.of(new TopCommand()));
        features.forEach(feature -> add(root, wanted, feature.commands()));
        add(root, wanted, List.of(new SchemaCommand(), new ArchiveCommand(), new VersionCommand()));
        return root;
    }

    private static void add(CommandLine parent, Predicate<String> wanted, List<?> commands) {
        for (Object command : commands) {
            String name = nameOf(command);
            if (wanted.test(name)) {
                parent.addSubcommand(name, command);
            }
        }
    }

    private static String nameOf(Object command) {
        if (!(command instanceof Method method)) {
            return command.getClass().getAnnotation(Command.class).name();
        }
        String name = method.getAnnotation(Command.class).name();
        return name.equals(UNNAMED) ? method.getName() : name;
    }

    /**
     * Only the commands that the arguments name, because building all takes as long as the rest of a short command.
     * All of them if the arguments are wrong or ask for help, because the output may list them.
     */
    private static CommandLine commandLineFor(String[] args) {
        CommandLine named = commandLine(List.of(args)::contains).setExpandAtFiles(false);
        try {
            List<CommandLine> path = named.parseArgs(args).asCommandLineList();
            boolean listsCommands = path.stream()
                    .anyMatch(each -> isGroup(each) && (each.isUsageHelpRequested() || each == path.getLast()));
            return listsCommands ? commandLine() : named;
        } catch (ParameterException wrong) {
            return commandLine();
        }
    }

    private static boolean isGroup(CommandLine command) {
        Object user = command.getCommandSpec().userObject();
        return user instanceof Commands || user instanceof CtlCommand;
    }

    /** The exit code of a command line whose output goes to {@code out} and {@code err}. */
    public static int execute(PrintWriter out, PrintWriter err, String... args) {
        return commandLineFor(args)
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

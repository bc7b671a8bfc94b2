package io.millrace.proxy.feature.importer;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code millrace import FILE...}. */
@Command(
        name = "import",
        description = {
            "Translate a configuration of HAProxy, nginx or Keepalived.",
            "Writes YAML to standard output and a report to standard error. Exits with 1 if it refused a directive."
        },
        mixinStandardHelpOptions = true)
@NullMarked
@SuppressWarnings("NullAway.Init")
final class ImportCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "FILE",
            arity = "1..*",
            description = "Files to translate into one, such as haproxy.cfg and keepalived.conf; - is standard input.")
    private List<Path> files;

    @Option(
            names = "--from",
            paramLabel = "SYNTAX",
            description = "haproxy, nginx or keepalived. Default: detected for each file.")
    private @Nullable String from;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandFailure {
        ImportResult result;
        try {
            result = Importer.run(files, from == null ? null : syntax(from), System.getenv());
        } catch (ImportException e) {
            throw CommandFailure.misused(String.valueOf(e.getMessage()));
        }
        PrintWriter out = spec.commandLine().getOut();
        out.print(result.yaml());
        if (out.checkError()) {
            throw CommandFailure.failed("cannot write to standard output");
        }
        result.report().lines().forEach(line -> spec.commandLine().getErr().println(Harmless.line(line)));
        return result.report().refused() == 0 ? ExitCode.FINE : ExitCode.FAILED;
    }

    private static SourceSyntax syntax(String name) throws CommandFailure {
        return Stream.of(SourceSyntax.values())
                .filter(syntax -> syntax.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() ->
                        CommandFailure.misused("unknown syntax " + name + " (expected: haproxy, nginx or keepalived)"));
    }
}

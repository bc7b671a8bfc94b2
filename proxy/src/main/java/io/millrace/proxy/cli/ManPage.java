package io.millrace.proxy.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The commands section of millrace(1), rendered as roff from the picocli model.
 *
 * <p>Why: picocli's own generator writes AsciiDoc, and converting that would add JRuby to every build.
 */
@NullMarked
final class ManPage {
    private static final Pattern LINE_BREAK = Pattern.compile("%n|\\R");

    private final StringBuilder roff = new StringBuilder();

    private ManPage() {}

    /** One subsection for each visible command below {@code root}. */
    static String commands(CommandLine root) {
        ManPage page = new ManPage();
        page.addSubcommands(root);
        return page.roff.toString();
    }

    static List<CommandLine> subcommands(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .distinct()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                .toList();
    }

    /** The visible arguments that a command does not inherit, positional ones first. */
    static List<ArgSpec> arguments(CommandSpec command) {
        List<ArgSpec> arguments = new ArrayList<>(command.positionalParameters());
        command.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .forEach(arguments::add);
        arguments.removeIf(argument -> argument.hidden() || argument.inherited());
        return arguments;
    }

    static String synopsis(CommandSpec command) {
        List<ArgSpec> arguments = arguments(command);
        StringBuilder synopsis = new StringBuilder(command.qualifiedName());
        if (arguments.stream().anyMatch(ArgSpec::isOption)) {
            synopsis.append(" [OPTIONS]");
        }
        for (ArgSpec argument : arguments) {
            if (argument.isPositional()) {
                String label = argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
                synopsis.append(argument.required() ? " " + label : " [" + label + "]");
            }
        }
        if (!command.subcommands().isEmpty()) {
            synopsis.append(" COMMAND");
        }
        return synopsis.toString();
    }

    private void addSubcommands(CommandLine parent) {
        for (CommandLine command : subcommands(parent)) {
            addCommand(command.getCommandSpec());
            addSubcommands(command);
        }
    }

    private void addCommand(CommandSpec command) {
        roff.append(".SS ").append(escape(synopsis(command))).append('\n');
        addText(command.usageMessage().description());
        for (ArgSpec argument : arguments(command)) {
            roff.append(".TP\n").append(label(argument)).append('\n');
            addText(argument.description());
        }
    }

    private static String label(ArgSpec argument) {
        String value = "\\fI" + escape(argument.paramLabel()) + "\\fR";
        if (argument instanceof OptionSpec option) {
            String names = "\\fB" + escape(String.join(", ", option.names())) + "\\fR";
            return option.arity().max() == 0 ? names : names + " " + value;
        }
        return value;
    }

    private void addText(String[] paragraphs) {
        LINE_BREAK
                .splitAsStream(String.join("\n", paragraphs))
                // \& keeps a leading dot or quote from being read as a request.
                .forEach(line -> roff.append("\\&")
                        .append(escape(line.replace("%%", "%")))
                        .append("\n.br\n"));
    }

    private static String escape(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replace("\"", "\\(dq");
    }
}

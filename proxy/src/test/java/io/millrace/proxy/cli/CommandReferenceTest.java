package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the command reference from the picocli model, and fails if the page is stale. */
final class CommandReferenceTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "COMMANDS.md");
    private static final String START = "<!-- Generated from the commands; CommandReferenceTest compares it. -->\n";
    private static final String END = "\n<!-- End of the commands. -->\n";
    private static final String UPDATE = "millrace.docs.update";

    @Test
    void thePageListsEveryCommand() throws IOException {
        String page = Files.readString(PAGE);
        StringBuilder expected = new StringBuilder(page.substring(0, page.indexOf(START))).append(START);
        addSubcommands(Commands.commandLine(), "##", expected);
        expected.append(END);
        if (Boolean.getBoolean(UPDATE)) {
            Files.writeString(PAGE, expected);
        }

        assertThat(PAGE)
                .as("regenerate it with: mvn -pl proxy -am -Dtest=CommandReferenceTest -D%s test", UPDATE)
                .hasContent(expected.toString());
    }

    private static void addSubcommands(CommandLine parent, String heading, StringBuilder page) {
        ManPage.subcommands(parent).stream()
                .sorted(Comparator.comparing(CommandLine::getCommandName))
                .forEach(command -> {
                    addCommand(command.getCommandSpec(), heading, page);
                    addSubcommands(command, heading + "#", page);
                });
    }

    private static void addCommand(CommandSpec command, String heading, StringBuilder page) {
        page.append("\n%s %s\n\n    %s\n\n%s\n"
                .formatted(
                        heading,
                        command.qualifiedName(),
                        ManPage.synopsis(command),
                        text(command.usageMessage().description())));
        List<ArgSpec> arguments = ManPage.arguments(command);
        if (!arguments.isEmpty()) {
            page.append("\n| Argument | Meaning |\n|---|---|\n");
        }
        for (ArgSpec argument : arguments) {
            String cells = "`" + label(argument) + "`\t" + text(argument.description());
            page.append("| ")
                    .append(cells.replace("|", "\\|").replace("\t", " | "))
                    .append(" |\n");
        }
    }

    private static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
        }
        return argument.paramLabel();
    }

    private static String text(String[] paragraphs) {
        return String.join(" ", paragraphs)
                .replaceAll("(%n|\\s)+", " ")
                .replace("%%", "%")
                .replaceAll("[*<]", "\\\\$0")
                .strip();
    }
}

package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

final class ManPageTest {
    @Test
    void listsNestedCommandsAndInheritedOptionsOnce() {
        assertThat(ManPage.commands(Commands.commandLine()))
                .contains(".SS millrace run ", ".SS millrace ctl drain ", "http://127.0.0.1:9900")
                .doesNotContain("${DEFAULT")
                .satisfies(page -> assertThat(page.substring(
                                page.indexOf(".SS millrace ctl "), page.indexOf(".SS millrace ctl weight")))
                        .containsOnlyOnce("\\fB\\-\\-address\\fR \\fIURL\\fR"));
    }

    @Test
    void keepsDescriptionsFromBeingReadAsRoff() {
        CommandSpec command = CommandSpec.create();
        command.usageMessage().description(".so \\fB 5%%%n'next");
        CommandLine root = new CommandLine(CommandSpec.create().name("root")).addSubcommand("sub", command);

        assertThat(ManPage.commands(root)).isEqualTo(".SS root sub\n\\&.so \\efB 5%\n.br\n\\&'next\n.br\n");
    }
}

package io.millrace.proxy.cli;

import io.millrace.proxy.node.Versions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import picocli.AutoComplete;
import picocli.CommandLine;

/** The build step that generates the man page and the shell completion from the command line model. */
@NullMarked
public final class PackageFiles {
    private PackageFiles() {}

    /** Takes the man page's template and the output directory. */
    public static void main(String[] args) throws IOException {
        CommandLine commands = Commands.commandLine();
        Path directory = Files.createDirectories(Path.of(args[1]));
        Files.writeString(
                directory.resolve("millrace.1"),
                Files.readString(Path.of(args[0]))
                        .replace("@VERSION@", Versions.ofMillrace())
                        .replace("@COMMANDS@\n", ManPage.commands(commands)));
        // The script is sourced, so it needs no interpreter line.
        Files.writeString(
                directory.resolve("millrace.bash"),
                AutoComplete.bash("millrace", commands).replaceFirst("^#!.*\n", ""));
    }
}

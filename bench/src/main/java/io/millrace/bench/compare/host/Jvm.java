package io.millrace.bench.compare.host;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The java command and the flags with which a process runs, for the record. */
public record Jvm(Path java, List<String> flags) {

    /** As a running process shows it. */
    public static Jvm of(long pid) {
        return new Jvm(Proc.program(pid), flags(List.of(Proc.commandLine(pid))));
    }

    /** The words between the program and the class path of a command line. */
    static List<String> flags(List<String> commandLine) {
        List<String> flags = new ArrayList<>();
        for (String word : commandLine.subList(1, commandLine.size())) {
            if (word.equals("-cp") || word.equals("-classpath") || word.equals("-jar")) {
                break;
            }
            flags.add(word);
        }
        return flags;
    }

    /** The version of this Java as its {@code release} file says, or "unknown". */
    public String version() {
        return Proc.read(java.resolve("../../release").normalize().toString())
                .lines()
                .filter(line -> line.startsWith("JAVA_VERSION="))
                .map(line -> line.replaceAll("[^0-9.]", ""))
                .findFirst()
                .orElse("unknown");
    }
}

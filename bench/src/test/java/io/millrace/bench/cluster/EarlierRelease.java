package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The program as of an earlier commit, for clusters of mixed versions. */
final class EarlierRelease {
    private EarlierRelease() {}

    /** Compiles the release from the repository's history against today's libraries, and returns its class path. */
    static String build(String commit, Path directory) throws IOException, InterruptedException {
        assumeThat(run("git", "cat-file", "-e", commit + "^{commit}"))
                .as("exit code of git for release %s, which a shallow clone lacks", commit)
                .isZero();
        String archive = directory.resolve("release.tar").toString();
        assertThat(run("git", "archive", "-o", archive, commit, "*/src/main/*", ":!bench"))
                .isZero();
        assertThat(run("tar", "-xf", archive, "-C", directory.toString())).isZero();

        String libraries = Stream.of(ProgramLab.CURRENT.split(File.pathSeparator))
                .filter(entry ->
                        entry.endsWith(".jar") && !new File(entry).getName().startsWith("millrace-"))
                .collect(Collectors.joining(File.pathSeparator));
        String classes = directory.resolve("classes").toString();
        String javac = Path.of(System.getProperty("java.home"), "bin", "javac").toString();
        List<String> compile = new ArrayList<>(List.of(javac, "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
        compile.addAll(List.of("-proc:none", "-nowarn", "-encoding", "UTF-8", "-cp", libraries, "-d", classes));
        try (Stream<Path> files = Files.walk(directory)) {
            files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(compile::add);
        }
        assertThat(run(compile.toArray(String[]::new))).isZero();
        return String.join(
                File.pathSeparator,
                classes,
                directory.resolve("proxy/src/main/resources").toString(),
                libraries);
    }

    private static int run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .directory(new File(System.getProperty("millrace.home", "..")))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
    }
}

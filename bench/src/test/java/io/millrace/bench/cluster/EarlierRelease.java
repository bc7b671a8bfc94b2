package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The program as of the latest release, with the libraries that it was released with. */
record EarlierRelease(Path home) {

    /** Builds the release from the repository's history, unless an earlier run has. */
    static EarlierRelease latest() throws IOException, InterruptedException {
        String commit =
                Files.readString(ProgramLab.HOME.resolve(".ci/last-release")).strip();
        assumeThat(command("git", "cat-file", "-e", commit + "^{commit}")
                        .start()
                        .waitFor())
                .as("exit code of git for release %s, which a shallow clone lacks", commit)
                .isZero();
        ProcessBuilder script = command(".ci/build-release", commit);
        script.environment().put("JAVA_HOME", System.getProperty("java.home"));
        // Surefire sets it. The running build has already downloaded most of what the release needs.
        String repository = System.getProperty("localRepository");
        if (repository != null) {
            script.command().add("-Dmaven.repo.local=" + repository);
        }
        Process build = script.start();
        assertThat(build.waitFor()).as("exit code of %s", script.command()).isZero();
        return new EarlierRelease(
                Path.of(new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip()));
    }

    /** One jar, whose manifest names the libraries. */
    String classPath() {
        return home.resolve("proxy/target/millrace-proxy.jar").toString();
    }

    private static ProcessBuilder command(String... words) {
        return new ProcessBuilder(words)
                .directory(ProgramLab.HOME.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
    }
}

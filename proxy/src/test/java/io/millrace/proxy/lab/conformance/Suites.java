package io.millrace.proxy.lab.conformance;

import java.nio.file.Files;
import java.nio.file.Path;

/** The conformance suites that the build puts into {@code target/suites} for the tier {@code conformance}. */
final class Suites {
    private Suites() {}

    static Path jar(String name) {
        Path file = Path.of("target", "suites", name + ".jar").toAbsolutePath();
        if (!Files.isRegularFile(file)) {
            throw new AssertionError(file + " is missing (expected: a build with -Pconformance)");
        }
        return file;
    }
}

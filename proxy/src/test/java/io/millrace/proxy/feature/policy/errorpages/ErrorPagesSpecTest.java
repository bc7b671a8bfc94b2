package io.millrace.proxy.feature.policy.errorpages;

import io.millrace.proxy.config.RouteMistakes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mistakes in {@code error-pages} are reported at their place. */
final class ErrorPagesSpecTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pool: a, error-pages: { 200: page.html }             | 200       | 400..599
            pool: a, error-pages: { 503: gone.html }             | gone.html | no such file
            pool: a, error-pages: { 503: { file: large.html } }  | large     | at most 256 KiB
            pool: a, error-pages: { 503: page.html, "503": x }   | "503"     | duplicate
            pool: a, error-pages: page.html                      | page.html | a mapping
            """)
    void reportsLineAndColumn(String route, String culprit, String message) throws IOException {
        Files.writeString(directory.resolve("page.html"), "page");
        Files.write(directory.resolve("large.html"), new byte[256 * 1024 + 1]);
        RouteMistakes.assertReported(directory, route, culprit, message);
    }
}

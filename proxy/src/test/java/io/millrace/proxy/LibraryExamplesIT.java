package io.millrace.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The programs of {@code docs/reference} compile, print what the page shows, and exit. */
final class LibraryExamplesIT {
    private static final Path PAGES = Path.of("..", "docs", "reference");
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```\n\n```text\n(.*?)```");

    @ParameterizedTest
    @CsvSource({
        "LIBRARY-HEALTHCHECK.md, HealthExample",
        "LIBRARY-SESSIONSYNC.md, SessionExample",
        "LIBRARY-GTM.md, DnsExample",
        "EMBEDDING.md, EmbeddingExample"
    })
    void printsWhatThePageShows(String page, String name, @TempDir Path directory)
            throws IOException, InterruptedException {
        MatchResult example = EXAMPLE.matcher(Files.readString(PAGES.resolve(page)))
                .results()
                .filter(each -> each.group(1).contains("class " + name))
                .findFirst()
                .orElseThrow();
        Path source = Files.writeString(directory.resolve(name + ".java"), example.group(1));
        String classPath = System.getProperty("java.class.path") + File.pathSeparator + directory;
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, errors, errors, "-proc:none", "-cp", classPath, source.toString());
        assertThat(compiled).as("%s", errors).isZero();

        Path output = directory.resolve("output");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath,
                        name)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean exited = program.waitFor(1, TimeUnit.MINUTES);
            String printed = Files.readString(output);
            assertThat(printed).contains(example.group(2));
            assertThat(exited).as("exited after %s", printed).isTrue();
            assertThat(program.exitValue()).as("exit code after %s", printed).isZero();
        } finally {
            program.destroyForcibly();
        }
    }
}

package io.millrace.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.compat.Baselines;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The programs of {@code docs/reference} and of the releases compile, print what the page shows, and exit. */
final class LibraryExamplesIT {
    private static final Path PAGES = Path.of("..", "docs", "reference");
    private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```\n\n```text\n(.*?)```");

    private static final Map<String, String> PROGRAMS = Map.of(
            "LIBRARY-HEALTHCHECK.md", "HealthExample",
            "LIBRARY-SESSIONSYNC.md", "SessionExample",
            "LIBRARY-GTM.md", "DnsExample",
            "EMBEDDING.md", "EmbeddingExample");

    /** Each distinct program once: those of today's pages, and those that a release's pages showed. */
    static Collection<Arguments> pages() throws IOException {
        List<Path> manuals = new ArrayList<>(List.of(PAGES));
        manuals.add(Baselines.ofLatestRelease("manual"));
        Map<String, Arguments> distinct = new LinkedHashMap<>();
        for (Path manual : manuals) {
            for (Map.Entry<String, String> program : PROGRAMS.entrySet()) {
                Path page = manual.resolve(program.getKey());
                distinct.putIfAbsent(example(page, program.getValue()).group(), Arguments.of(page, program.getValue()));
            }
        }
        return distinct.values();
    }

    private static MatchResult example(Path page, String name) throws IOException {
        return EXAMPLE.matcher(Files.readString(page))
                .results()
                .filter(each -> each.group(1).contains("class " + name))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void printsWhatThePageShows(Path page, String name, @TempDir Path directory)
            throws IOException, InterruptedException {
        MatchResult example = example(page, name);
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

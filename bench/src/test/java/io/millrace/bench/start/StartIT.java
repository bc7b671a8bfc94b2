package io.millrace.bench.start;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a start by {@code bin/millrace} has to read, with its archive of classes. */
@Tag("packages")
class StartIT {

    private static final Path LAUNCHER = Path.of("..", "bin", "millrace").toAbsolutePath();
    private static final long PATIENCE_SECONDS = 120;

    @TempDir
    private Path folder;

    @Test
    void takesItsClassesFromTheArchive() throws IOException, InterruptedException {
        assertTakesItsClassesFromTheArchive("");
    }

    @Test
    void takesThoseOfAClusterFromTheArchiveAsWell() throws IOException, InterruptedException {
        int port;
        try (ServerSocket any = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = any.getLocalPort();
        }
        assertTakesItsClassesFromTheArchive(
                "cluster: { bind: \"127.0.0.1:" + port + "\", peers: [ \"127.0.0.1:1\" ] }\n");
    }

    /** The shell writes the name, because this JVM may have an ASCII locale. */
    @Test
    void buildsArchivesInARelativeDirectoryWithAnUmlautWhateverTheToken() throws IOException, InterruptedException {
        String script = """
                export LC_ALL=C.UTF-8 MILLRACE_TOKEN= MILLRACE_ARCHIVE=now MILLRACE_ARCHIVE_DIR="$(printf '\\303\\274')"
                mkdir -p proxy/target && cp -R "$1/bin" .
                cp -R "$1/proxy/target/lib" "$1/proxy/target/millrace-proxy.jar" proxy/target
                bin/millrace version && ls "$MILLRACE_ARCHIVE_DIR"
                rm -r "$MILLRACE_ARCHIVE_DIR"
                """;
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script, "sh", LAUNCHER.getParent() + "/..")
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log.txt").toFile());
        builder.environment().put("MILLRACE_JAVA", System.getProperty("java.home"));

        assertThat(builder.start().waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(log()).contains("node-java", "client-java").doesNotContain("cannot");
    }

    private void assertTakesItsClassesFromTheArchive(String more) throws IOException, InterruptedException {
        Path classes = folder.resolve("classes.txt");
        Process millrace = start(classes, more);
        try {
            awaitServing(millrace);
        } finally {
            millrace.destroyForcibly();
            assertThat(millrace.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        }
        List<String> loaded = Files.readAllLines(classes);
        assertThat(loaded)
                .filteredOn(line -> line.contains("shared objects file"))
                .hasSizeGreaterThan(1_000);
        assertThat(loaded)
                .filteredOn(line -> line.contains("source: file:"))
                .as("read from jars")
                .hasSizeLessThan(10);
        assertThat(loaded)
                .as("Jackson's data binding, which takes 9 MB")
                .noneMatch(line -> line.contains(" tools.jackson.databind."));
    }

    private Process start(Path classes, String more) throws IOException {
        // The warm-up runs after the start and reads classes from jars until the process is killed.
        Path file = Files.writeString(folder.resolve("millrace.yaml"), """
                node: { warm-up: off }
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, pool: web }
                pools:
                  - name: web
                    health-check: { type: http, path: / }
                    zones: [ { name: here, role: primary, endpoints: [ "127.0.0.1:1" ] } ]
                """ + more);
        ProcessBuilder builder = new ProcessBuilder(LAUNCHER.toString(), "run", file.toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("log.txt").toFile());
        builder.environment().put("MILLRACE_JAVA", System.getProperty("java.home"));
        builder.environment().put("MILLRACE_ARCHIVE", "now");
        builder.environment().put("MILLRACE_JVM_OPTS", "-Xlog:class+load:file=" + classes);
        return builder.start();
    }

    private void awaitServing(Process millrace) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!log().contains("listener web")) {
            assertThat(millrace.isAlive() && System.nanoTime() - deadline < 0)
                    .as(log())
                    .isTrue();
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("log.txt"));
    }
}

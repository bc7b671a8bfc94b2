package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.LogConfig;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The level and format of the log of a real process. */
@Timeout(120)
@Tag("lab")
final class ProcessLogIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path directory;

    private String admin = "";

    @Test
    @Tag("process")
    void theKeyAppliesOnReloadAndAnOverrideWinsUntilReset() throws Exception {
        try (MillraceProcess millrace = new MillraceProcess("run", file("{ format: json }", 0))) {
            awaitAdmin(millrace);
            assertThat(ctl(0, "log-level")).isEqualTo("info (configuration)");
            file("{ format: json, level: error }", 0);
            ctl(0, "reload");
            assertThat(ctl(0, "log-level")).isEqualTo("error (configuration)");
            assertThat(ctl(0, "log-level", "warn", "--reason", "too \"quiet\"")).isEqualTo("warn (override)");
            ctl(0, "reload");
            assertThat(ctl(0, "log-level")).isEqualTo("warn (override)");
            assertThat(ctl(2, "log-level", "loud")).contains("expected: error, warn, info, debug or reset");
            assertThat(ctl(0, "log-level", "reset")).isEqualTo("error (configuration)");
            millrace.signal("TERM");
            assertThat(millrace.awaitExit()).isZero();
            assertThat(parsed(millrace.lines()))
                    .map(line -> line.path("message").asString())
                    .anyMatch(text -> text.matches("admin: log level is warn, by .*: too \"quiet\""))
                    .anyMatch(text -> text.startsWith("admin: log level is reset to error, by "))
                    .noneMatch(text -> text.contains("stopping"));
        }
    }

    @Test
    @Tag("process")
    void theFlagsWinOverTheKeys() throws Exception {
        try (MillraceProcess millrace = new MillraceProcess(
                "run", "--log-level=debug", "--log-format=text", file("{ level: error, format: json }", 0))) {
            awaitAdmin(millrace);
            ctl(0, "reload");
            assertThat(ctl(0, "log-level")).isEqualTo("debug (flag)");
            assertThat(millrace.lines()).noneMatch(line -> line.startsWith("{"));
        }
    }

    @Test
    void configurationProblemsAreJson() throws Exception {
        try (MillraceProcess millrace = new MillraceProcess("run", file("{ format: json, level: loud }", 99_999))) {
            assertThat(millrace.awaitExit()).isEqualTo(2);
            assertThat(parsed(millrace.lines()))
                    .hasSize(2)
                    .allMatch(line -> line.path("level").asString().equals("error"));
        }
    }

    @Test
    @Tag("process")
    void aPortInUseIsJson() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                MillraceProcess millrace =
                        new MillraceProcess("run", "--log-format=json", file("{}", taken.getLocalPort()))) {
            assertThat(millrace.awaitExit()).isEqualTo(1);
            assertThat(parsed(millrace.lines()))
                    .anyMatch(line -> line.path("message").asString().startsWith("cannot start: "));
        }
    }

    @Test
    @Tag("process")
    void stackTracesAndLibraryOutputAreJson() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Dfile.encoding=ISO-8859-1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Noisy.class.getName())
                .start();
        String text = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        List<JsonNode> lines = parsed(text.lines().toList());
        assertThat(lines)
                .map(line -> line.path("message").asString())
                .containsExactlyInAnyOrder("é\n\"", "from JUL", "printed", "uncaught exception");
        assertThat(lines)
                .filteredOn(line -> line.has("stack"))
                .hasSize(2)
                .allMatch(line -> line.path("stack").asString().contains("IllegalStateException: bug\n\tat "));
    }

    /** Writes to standard error in every way that Java code can. */
    static final class Noisy {
        private Noisy() {}

        public static void main(String[] args) {
            LogProvider.announce();
            ProcessLog.useFlags(LogConfig.Level.DEBUG, LogConfig.Format.JSON);
            LoggerFactory.getLogger("io.netty.Wire").debug("a library's debug line");
            LoggerFactory.getLogger("io.millrace.sessionsync.engine.Window$Unicast")
                    .debug("a debug line of JGroups");
            LoggerFactory.getLogger("io.netty.Loop").warn("é\n\"", new IllegalStateException("bug"));
            java.util.logging.Logger.getLogger("library").warning("from JUL");
            // The property must be gone, or a plug-in's own SLF4J would read it.
            System.err.println(System.getProperty("slf4j.provider", "printed"));
            ProcessLog.flush();
            throw new IllegalStateException("bug");
        }
    }

    private String file(String log, int port) throws IOException {
        return Files.writeString(directory.resolve("lb.yaml"), "log: " + log + "\n" + """
                        admin: { bind: 127.0.0.1:0 }
                        listeners: [ { name: web, bind: 127.0.0.1:%d, protocol: http, pool: web } ]
                        pools: [ { name: web, endpoints: [ 127.0.0.1:1 ] } ]
                        """.formatted(port))
                .toString();
    }

    private void awaitAdmin(MillraceProcess millrace) throws InterruptedException {
        admin = millrace.awaitLine(line -> line.contains("admin on ")).replaceAll(".*admin on ([0-9.:]+).*", "$1");
    }

    private String ctl(int exitCode, String... words) {
        List<String> args = new ArrayList<>(List.of("ctl", "--address", admin));
        args.addAll(List.of(words));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        assertThat(Commands.execute(out, out, args.toArray(String[]::new)))
                .as(text::toString)
                .isEqualTo(exitCode);
        return text.toString().strip();
    }

    private static List<JsonNode> parsed(List<String> lines) throws IOException {
        List<JsonNode> parsed = new ArrayList<>();
        for (String line : lines) {
            JsonNode object = JSON.readTree(line);
            assertThat(object.propertyNames()).contains("time", "level", "logger", "thread", "message");
            parsed.add(object);
        }
        return parsed;
    }
}

package io.millrace.proxy.lab.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The real program in 512 MiB, with the launcher's memory settings. The limit is a control group below that of the
 * test if cgroup v1 allows one, and else {@code -XX:MaxRAM}.
 */
@NullMarked
final class LimitedNode implements AutoCloseable {
    private static final String LAUNCHER =
            Path.of("..", "bin", "millrace").toAbsolutePath().toString();
    private static final String OPTIONS = "-XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0";

    private final HttpClient client = HttpClient.newHttpClient();
    private final @Nullable Path group = createGroup();
    private final Path file;
    private final ChildProcess process;

    LimitedNode(Path directory, String config) throws IOException {
        file = Files.writeString(directory.resolve("millrace.yaml"), config);
        process = group == null
                ? new ChildProcess(environment(" -XX:MaxRAM=512m"), LAUNCHER, "run", file.toString())
                : new ChildProcess(
                        environment(""),
                        "sh",
                        "-ec",
                        "echo $$ >\"$0/cgroup.procs\"; exec \"$1\" run \"$2\"",
                        group.toString(),
                        LAUNCHER,
                        file.toString());
    }

    private static @Nullable Path createGroup() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            Path own = Path.of(line.replaceFirst("^\\d+:memory:", "/sys/fs/cgroup/memory"));
            if (own.isAbsolute() && Files.isWritable(own)) {
                Path group = Files.createDirectory(
                        own.resolve("millrace-test-" + ProcessHandle.current().pid()));
                Files.writeString(group.resolve("memory.limit_in_bytes"), "512M");
                return group;
            }
        }
        return null;
    }

    private static Map<String, String> environment(String options) {
        return Map.of(
                "MILLRACE_JVM_OPTS",
                OPTIONS + options,
                "MILLRACE_JAVA",
                System.getProperty("java.home"),
                "MILLRACE_STATE_DIR",
                "",
                "MILLRACE_ARCHIVE",
                "off");
    }

    InetSocketAddress address(String name) {
        String pattern = ".* " + name + " .*127\\.0\\.0\\.\\d+:(\\d+).*";
        String port = process.awaitLine(line -> line.matches(pattern)).replaceFirst(pattern, "$1");
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port));
    }

    void write(String config) throws IOException {
        address("admin");
        Files.writeString(file, config);
    }

    /** The output of {@code millrace check} in the same amount of memory. */
    String check() throws IOException, InterruptedException {
        try (ChildProcess check =
                new ChildProcess(environment(" -XX:MaxRAM=512m"), LAUNCHER, "check", file.toString())) {
            check.awaitExit();
            return String.join("\n", check.lines());
        }
    }

    String admin(String method, String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + address("admin").getPort() + path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .method(method, method.equals("GET") ? BodyPublishers.noBody() : BodyPublishers.ofString("{}"))
                .build();
        try {
            return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
        } finally {
            assertThat(process.alive())
                    .as(
                            "alive after %s: %s",
                            path, process.lines().reversed().stream().limit(5).toList())
                    .isTrue();
        }
    }

    /** Reads the status until it has this text. */
    void awaitStatus(String text) {
        Await.until(Duration.ofSeconds(60), () -> "a status with " + text, () -> {
            try {
                return admin("GET", "/status").contains(text);
            } catch (IOException | InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    @Override
    public void close() throws IOException {
        client.close();
        process.close();
        if (group != null) {
            System.out.println("peak bytes: "
                    + Files.readString(group.resolve("memory.max_usage_in_bytes"))
                            .strip());
            Await.until("an empty control group", () -> group.toFile().delete());
        }
    }
}

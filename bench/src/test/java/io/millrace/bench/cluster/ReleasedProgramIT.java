package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A program that embeds a node, compiled against a release and run on the current build. */
@Tag("lab")
@Timeout(600)
final class ReleasedProgramIT {
    private static final String PROGRAM = """
            import io.millrace.proxy.config.*;
            import io.millrace.proxy.node.*;
            import java.net.URI;
            import java.nio.file.*;
            import java.time.Duration;

            public class Program {
                public static void main(String[] args) throws Exception {
                    var invalid = (ConfigReader.Invalid) ConfigReader.read("bad.yaml", "listeners: []");
                    ConfigProblem problem = invalid.problems().get(0);
                    System.out.println(problem.file() + ":" + problem.line());

                    Config config = config("first");
                    ListenerConfig web = config.listeners().get(0);
                    EndpointConfig endpoint = config.pools().get(0).zones().get(0).endpoints().get(0);
                    System.out.println(web.protocol() + " " + config.node().workers() + " " + endpoint.weight());
                    try {
                        Node node = Node.start(config);
                        request(node, web);
                        node.reload(config("second"));
                        request(node, web);
                        System.out.println(node.stage() + " " + node.meters().getMeters().isEmpty());
                        node.stop(Duration.ZERO);
                    } catch (NodeStartException | NodeReloadException e) {
                        System.out.println(e.getMessage());
                    }
                }

                static Config config(String body) throws Exception {
                    Path file = Files.writeString(Path.of("millrace.yaml"), \"""
                            node: { workers: 1, state-dir: off }
                            listeners:
                              - { name: web, bind: "127.0.0.1:0", protocol: http, respond: { status: 200, body: %s } }
                            pools:
                              - { name: app, endpoints: [ { address: "127.0.0.1:9", weight: 7 } ], health-check: off }
                            \""".formatted(body));
                    return ((ConfigReader.Valid) ConfigReader.readFile(file)).config();
                }

                static void request(Node node, ListenerConfig listener) throws Exception {
                    int port = node.addresses(listener.name()).get(0).getPort();
                    try (var in = URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
                        System.out.println(new String(in.readAllBytes()).strip());
                    }
                }
            }
            """;

    @Test
    void aProgramFor050StartsReloadsAndStopsANode(@TempDir Path directory) throws Exception {
        assertRuns("4351f76f", directory);
    }

    @Test
    @Tag("upgrade")
    void aProgramFor040StartsReloadsAndStopsANode(@TempDir Path directory) throws Exception {
        assertRuns("7f7c900c", directory);
    }

    @Test
    @Tag("upgrade")
    void aProgramFor030StartsReloadsAndStopsANode(@TempDir Path directory) throws Exception {
        assertRuns("0c889612", directory);
    }

    private static void assertRuns(String commit, Path directory) throws Exception {
        Path source = Files.writeString(directory.resolve("Program.java"), PROGRAM);
        String released = EarlierRelease.build(commit).classPath();
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", released, source.toString()))
                .isZero();

        Path output = directory.resolve("output");
        Path log = directory.resolve("log");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        directory
                                + File.pathSeparator
                                + ProgramLab.HOME
                                        .resolve("proxy/target/millrace-proxy.jar")
                                        .toAbsolutePath(),
                        "Program")
                .directory(directory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(log.toFile())
                .start();
        try {
            assertThat(program.waitFor()).as("%s", Files.readString(log)).isZero();
        } finally {
            program.destroyForcibly();
        }
        assertThat(Files.readAllLines(output))
                .containsExactly("bad.yaml:1", "HTTP 1 7", "first", "second", "SERVING false");
    }
}

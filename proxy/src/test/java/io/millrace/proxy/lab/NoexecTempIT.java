package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** bin/millrace in a private mount namespace in which the temp and cache directories are noexec. */
@Tag("process")
class NoexecTempIT {
    private static final Path LAUNCHER = Path.of("..", "bin", "millrace").toAbsolutePath();
    private static final String MOUNT = "mount -t tmpfs -o noexec none \"$XDG_CACHE_HOME\" && exec \"$@\"";

    /** Lowering priorities makes system calls. */
    private static final String CONFIG = """
            node: { transport: epoll, prioritize-traffic: true }
            admin: { bind: "127.0.0.1:0" }
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: https
                pool: web
                tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
            pools: [ { name: web, endpoints: [ "127.0.0.1:1" ] } ]
            """;

    @TempDir
    private Path directory;

    @Test
    void loadsEveryNativeLibrary() throws IOException {
        try (ChildProcess millrace = start("")) {
            millrace.awaitLine(line -> line.contains("TLS by BoringSSL"));
            millrace.awaitLine(line -> line.contains("traffic comes first"));
            assertThat(millrace.lines()).noneMatch(line -> line.contains("WARN") && line.contains("TLS"));
        }
    }

    @Test
    void theMountStopsALibraryThatHasToBeExtracted() throws IOException, InterruptedException {
        try (ChildProcess millrace = start("-Djava.library.path=" + directory)) {
            assertThat(millrace.awaitExit()).as("%s", millrace.lines()).isNotZero();
            assertThat(millrace.lines()).anyMatch(line -> line.contains("epoll"));
        }
    }

    @Test
    void withoutTheQuicLibraryANodeReportsItAndServesOnlyTcp() throws Exception {
        Path libraries = Files.createDirectory(directory.resolve("native"));
        Shell.HOST.run(
                "ln -s \"$1\"/* \"$2\" && rm \"$2\"/*quiche*",
                Path.of("target/lib/native").toAbsolutePath(),
                libraries);
        int admin = FreePorts.next();
        int web = FreePorts.next();
        String config = """
                admin: { bind: "127.0.0.1:%d" }
                listeners:
                  - name: web
                    bind: 127.0.0.1:%d
                    protocol: https
                    http3: on
                    tls: { certificates: [ { certificate: "%%s", key: "%%s" } ] }
                    respond: { body: hello }
                """.formatted(admin, web);
        String problem = "listener web: HTTP/3 is off, because the QUIC library cannot be loaded";

        try (ChildProcess millrace = start("-Djava.library.path=" + libraries, config)) {
            millrace.awaitLine(line -> line.contains("WARN") && line.contains(problem));
            millrace.awaitLine(line -> line.contains("listener web "));

            assertThat(Shell.HOST.run("curl -sSfki --noproxy '*' -m 20 \"https://127.0.0.1:$1/\"", web))
                    .endsWith("hello")
                    .doesNotContainIgnoringCase("alt-svc");
            try (ChildProcess ctl = CommandProcess.start("ctl", "status", "--address", "http://127.0.0.1:" + admin)) {
                assertThat(ctl.awaitLine(line -> line.contains(problem))).contains("quiche");
            }
        }
    }

    private ChildProcess start(String jvmOptions) throws IOException {
        return start(jvmOptions, CONFIG);
    }

    private ChildProcess start(String jvmOptions, String config) throws IOException {
        Certificates.PemFiles pem = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        Path file = Files.writeString(directory.resolve("millrace.yaml"), config.formatted(pem.chain(), pem.key()));
        Path temp = Files.createDirectory(directory.resolve("temp"));
        List<String> options = List.of(
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temp,
                "-Dmillrace.traffic-first.after-seconds=0",
                "-Dmillrace.rehearsal.exchanges=0",
                jvmOptions);
        Map<String, String> environment = Map.of(
                "MILLRACE_JAVA", System.getProperty("java.home"),
                "MILLRACE_JVM_OPTS", String.join(" ", options),
                "XDG_CACHE_HOME", temp.toString());
        return new ChildProcess(
                environment, "unshare", "-rm", "sh", "-c", MOUNT, "sh", LAUNCHER.toString(), "run", file.toString());
    }
}

package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.demo.FreePorts;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The native encoders of bin/millrace with a noexec temp directory, and curl as the decoder. */
@Tag("process")
class CompressionLibrariesIT {
    private static final Path LAUNCHER = Path.of("..", "bin", "millrace").toAbsolutePath();
    private static final String MOUNT = "mount -t tmpfs -o noexec none \"$XDG_CACHE_HOME\" && ";
    private static final String HIDE_LIBDEFLATE = "mount --bind /dev/null /usr/lib/*/libdeflate.so.0 && ";
    private static final String TEXT =
            IntStream.range(0, 100_000).mapToObj(Integer::toString).collect(Collectors.joining(" "));

    private static final String CONFIG = """
            admin: { bind: "127.0.0.1:0" }
            listeners:
              - { name: web, bind: "127.0.0.1:%d", protocol: http, compression: %s, routes: [ { static: site } ] }
              - name: tls
                bind: 127.0.0.1:0
                protocol: https
                tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                routes: [ { static: site } ]
            """;

    @TempDir
    private Path directory;

    private int port;

    @Test
    void loadsThemFromTheInstallationOnceTheyAreConfigured() throws Exception {
        try (ChildProcess millrace = start(MOUNT, "", "off")) {
            assertThat(encodingFor("gzip, br, zstd")).isEmpty();
            assertThat(maps(millrace)).doesNotContain("libzstd-jni", "libbrotli.so", "libdeflate");

            reload(millrace, "on");
            assertThat(maps(millrace)).contains("/libzstd-jni.so", "/libbrotli.so", "/libdeflate.so");
            assertThat(millrace.count("gzip uses libdeflate")).isOne();
            assertThat(encodingFor("gzip, br, zstd")).isEqualTo("zstd");
            assertThat(encodingFor("gzip, br")).isEqualTo("br");
            assertThat(encodingFor("gzip")).isEqualTo("gzip");
            assertThat(millrace.lines())
                    .noneMatch(line -> line.contains("WARNING") || line.contains("cannot be loaded"));
        }
    }

    @Test
    void fallsBackToGzipAndLogsEachLibraryOnce() throws Exception {
        try (ChildProcess millrace =
                start(MOUNT + HIDE_LIBDEFLATE, "-Djava.library.path=" + directory, "{ encodings: zstd }")) {
            assertThat(encodingFor("gzip, br, zstd")).isEqualTo("gzip");

            reload(millrace, "on");
            assertThat(encodingFor("gzip, br")).isEqualTo("gzip");
            assertThat(encodingFor("br, zstd")).isEmpty();
            assertThat(millrace.count("gzip uses the JDK's zlib, because")).isOne();
            assertThat(millrace.count("falls back to gzip, because the native library for zstd"))
                    .isOne();
            assertThat(millrace.count("falls back to gzip, because the native library for br"))
                    .isOne();
        }
    }

    /** Fetches a short and a long text, checks them, and returns their Content-Encoding. */
    private String encodingFor(String accepted) throws IOException, InterruptedException {
        String encoding = encodingOf("text.txt", accepted);
        assertThat(encodingOf("short.txt", accepted)).isEqualTo(encoding);
        return encoding;
    }

    private String encodingOf(String name, String accepted) throws IOException, InterruptedException {
        Path body = directory.resolve("body");
        String encoding = Shell.HOST.run(
                "curl -sSf --noproxy '*' -m 20 --compressed -H \"Accept-Encoding: $1\" -o \"$2\""
                        + " -w '%header{content-encoding}' \"http://127.0.0.1:$3/$4\"",
                accepted, body, port, name);
        assertThat(Files.mismatch(body, directory.resolve("site").resolve(name)))
                .as(accepted)
                .isNegative();
        return encoding.strip();
    }

    private static String maps(ChildProcess millrace) throws IOException {
        return Files.readString(Path.of("/proc/" + millrace.pid(), "maps"));
    }

    private Path configure(String compression) throws IOException {
        Certificates.PemFiles pem = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        return Files.writeString(
                directory.resolve("millrace.yaml"), CONFIG.formatted(port, compression, pem.chain(), pem.key()));
    }

    private void reload(ChildProcess millrace, String compression) throws IOException, InterruptedException {
        configure(compression);
        millrace.signal("HUP");
        millrace.awaitCount("configuration reloaded", 1);
    }

    private ChildProcess start(String mounts, String jvmOptions, String compression) throws IOException {
        port = FreePorts.next();
        Files.writeString(Files.createDirectory(directory.resolve("site")).resolve("text.txt"), TEXT);
        Files.writeString(directory.resolve("site/short.txt"), TEXT.substring(0, 30_000));
        Path temp = Files.createDirectory(directory.resolve("temp"));
        String options = "-XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0 -Djava.io.tmpdir=" + temp;
        Map<String, String> environment = Map.of(
                "MILLRACE_JAVA",
                System.getProperty("java.home"),
                "MILLRACE_JVM_OPTS",
                options + " " + jvmOptions,
                "XDG_CACHE_HOME",
                temp.toString());
        String file = configure(compression).toString();
        ChildProcess millrace = new ChildProcess(
                environment,
                "unshare",
                "-rm",
                "sh",
                "-c",
                mounts + "exec \"$@\"",
                "sh",
                LAUNCHER.toString(),
                "run",
                file);
        millrace.awaitLine(line -> line.contains("listener tls"));
        return millrace;
    }
}

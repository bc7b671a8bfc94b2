package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ChildNode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An access log may go to a standard stream, a device or a named pipe. */
@ExtendWith(CleanState.class)
@Timeout(60)
class DeviceLogIT {
    @TempDir
    private Path directory;

    private RecordingBackend backend;

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
    }

    @AfterEach
    void stopBackend() throws IOException {
        backend.close();
    }

    @ParameterizedTest
    @CsvSource({"/dev/stdout, OUT", "/dev/fd/1, OUT", "/proc/self/fd/1, OUT", "/dev/stderr, ERR", "/dev/null,"})
    void standardStreamsAreRecognisedThroughLinks(Path path, StandardStream stream) throws IOException {
        Files.createSymbolicLink(directory.resolve("first"), path);
        Path link = Files.createSymbolicLink(directory.resolve("second"), Path.of("first"));

        assertThat(StandardStream.namedBy(path)).isEqualTo(stream);
        assertThat(StandardStream.namedBy(link)).isEqualTo(stream);
    }

    @Test
    @Tag("lab")
    void devStdoutWritesToStandardOutput() throws Exception {
        try (ChildNode node = ChildNode.start(1024, loggingTo(Path.of("/dev/stdout")));
                RawClient client = RawClient.connect(node.web())) {
            client.exchange(request("/logged"));

            Await.until("the line on standard output", () -> node.output().contains("/logged 200"));
        }
    }

    @Test
    void devNullTakesLines() throws Exception {
        try (TestNode node = TestNode.start(loggingTo(Path.of("/dev/null")))) {
            node.exchange(request("/"));

            Await.until("the line to be counted", () -> node.meter("millrace.accesslog.lines") == 1);
        }
    }

    @Test
    void aNamedPipeKeepsLinesWhileItHasNoReader() throws Exception {
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        try (TestNode node = TestNode.start(loggingTo(pipe))) {
            for (String target : List.of("/first-reader", "/second-reader")) {
                node.exchange(request(target));
                try (BufferedReader reader = Files.newBufferedReader(pipe)) {
                    assertThat(reader.readLine()).isEqualTo(target + " 200");
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"missing/access.log, no such file or directory", "., is a directory"})
    void errorsNameTheReasonAndNoJavaClass(String name, String reason) {
        assertThatThrownBy(() -> TestNode.start(loggingTo(directory.resolve(name))))
                .hasMessageContaining(reason)
                .hasMessageNotContaining("Exception");
    }

    private String loggingTo(Path path) {
        return Setup.http(
                List.of("access-log: { to: " + path + ", format: '%{target} %{status}' }"),
                List.of(),
                backend.address());
    }

    private static String request(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }
}

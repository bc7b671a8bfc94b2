package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LineSinksTest {
    private final LineSinks sinks = new LineSinks(1);

    @TempDir
    private Path folder;

    @AfterEach
    void close() {
        sinks.close();
    }

    /** @param logs one for each listener, which are named l0, l1 and so on */
    private LineSinks.Opened adopt(String... logs) throws IOException {
        StringBuilder yaml = new StringBuilder("listeners:\n");
        for (int i = 0; i < logs.length; i++) {
            yaml.append("  - { name: l%d, bind: 127.0.0.1:%d, protocol: http, pool: p, ".formatted(i, i + 1))
                    .append("access-log: { format: '%{target}', " + logs[i] + " } }\n");
        }
        yaml.append("pools: [ { name: p, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]\n");
        ConfigReader.Result read = ConfigReader.readFile(Files.writeString(folder.resolve("lb.yaml"), yaml));
        assertThat(read).isInstanceOf(ConfigReader.Valid.class);
        List<ConfigProblem> problems = new ArrayList<>();
        LineSinks.Opened opened =
                sinks.open(((ConfigReader.Valid) read).config().listeners(), List.of(), "lb-1", problems);
        assertThat(problems).isEmpty();
        sinks.adopt(opened);
        return opened;
    }

    private static void write(LineSinks.Opened opened, String target) {
        AccessLog log = opened.logs().get("l0");
        AccessRecord record = Records.complete(log.format(), "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n");
        opened.sinks().values().iterator().next().pen(0).write(log, record, Records.END_MILLIS);
    }

    private static boolean endsWith(Path file, String line) {
        try {
            return Files.exists(file) && Files.readString(file).endsWith(line + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aFileThatIsNamedInSeveralWaysHasOneSink() throws IOException {
        adopt("to: a.log", "to: ./a.log", "to: " + folder.resolve("a.log"), "to: b.log");
        assertThat(sinks.all()).hasSize(2);
    }

    @Test
    void afterAReloadAllWriteToTheNewestFileAndPutItAsideAsTheReloadSays() throws IOException {
        Path file = folder.resolve("a.log");
        LineSinks.Opened before = adopt("to: a.log, max-size: 64KiB, keep: 1");
        LineSinks.Opened after = adopt("to: a.log, max-size: 128KiB, keep: 1");
        for (int i = 0; i < 140; i++) {
            write(after, "/" + "x".repeat(1000));
        }
        Await.until("a full file", () -> Files.exists(folder.resolve("a.log.1")));
        write(after, "/next");
        Await.until("a line in the new file", () -> endsWith(file, "/next"));
        write(before, "/late");
        Await.until("the late line beside it", () -> endsWith(file, "/late"));
        for (int i = 0; i < 70; i++) {
            write(before, "/" + "y".repeat(1000));
        }
        write(before, "/last");
        Await.until("the last line", () -> endsWith(file, "/last"));
        sinks.close();
        assertThat(folder.resolve("a.log.1")).content().contains("/xxx").doesNotContain("/late");
    }
}

package io.millrace.proxy.lab.http3;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A client process with one HTTP/3 request.
 *
 * @param file where the client writes the response body
 */
record Http3Request(ChildProcess process, Path file) implements AutoCloseable {

    /** Waits for the client's end. gtlsclient can also exit with 0 after a failure. */
    void assertBody(byte[] expected) throws IOException, InterruptedException {
        assertThat(process.awaitExit()).as(this::output).isZero();
        assertThat(file).as(this::output).exists();
        assertThat(Http3Site.digest(Files.readAllBytes(file))).as(this::output).isEqualTo(Http3Site.digest(expected));
    }

    /** Waits for all that the backend sends before it holds the response. */
    void awaitFirstPart() {
        Await.until(Duration.ofSeconds(60), this::output, () -> file.toFile().length() == Http3Site.FIRST_PART_BYTES);
    }

    private String output() {
        List<String> lines = process.lines();
        return file.toFile().length() + " bytes, after:\n"
                + String.join("\n", lines.subList(Math.max(0, lines.size() - 40), lines.size()));
    }

    @Override
    public void close() {
        process.close();
    }
}

package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** What the tests of reloads do as operator and as client. */
final class ReloadRig {
    private ReloadRig() {}

    /** Runs {@code ctl}, checks its exit code and returns its output. */
    static String ctl(AdminNode node, int exitCode, String arguments) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output, true);
        String line = "ctl " + arguments + " --address 127.0.0.1:"
                + node.admin().address().getPort();
        assertThat(Commands.execute(writer, writer, line.split(" ", -1)))
                .as("%s", output)
                .isEqualTo(exitCode);
        return output.toString();
    }

    static CompletableFuture<String> ctlInBackground(AdminNode node, int exitCode, String arguments) {
        return CompletableFuture.supplyAsync(() -> ctl(node, exitCode, arguments), task -> new Thread(task).start());
    }

    /** The body of the response to a client that names itself in a header. */
    static String get(AdminNode node, String path, int user) {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            return client.exchange("GET " + path + " HTTP/1.1\r\nHost: a\r\nX-User: " + user + "\r\n\r\n")
                    .text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Repeats what a client does until a command has ended, and returns its output. */
    static String under(Runnable client, CompletableFuture<String> command) {
        Await.until(Duration.ofSeconds(60), () -> "the command ends", () -> {
            client.run();
            return command.isDone();
        });
        return command.join();
    }
}

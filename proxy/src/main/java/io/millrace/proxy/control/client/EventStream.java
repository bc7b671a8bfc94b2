package io.millrace.proxy.control.client;

import io.millrace.proxy.control.admin.EventClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Events of a node as they come.
 *
 * <p>Threading: one at a time; it waits while another thread reads, as the stream of an answer has no deadline of its own. Ownership: the
 * stream is closed with this.
 */
public final class EventStream implements AutoCloseable {

    /** Three heartbeats of a node. */
    static final Duration LONGEST_SILENCE = Duration.ofSeconds(45);

    private final InputStream answer;
    private final BufferedReader lines;
    private final Duration longestSilence;
    private boolean upgraded;

    EventStream(InputStream answer, Duration longestSilence) {
        this.answer = answer;
        this.lines = new BufferedReader(new InputStreamReader(answer, StandardCharsets.UTF_8));
        this.longestSilence = longestSilence;
    }

    /** The JSON text of the next event; null when the node has ended them. Errors: when not even a heartbeat comes for too long. */
    public String nextOrNull() throws CommandFailure {
        String line = lineOrNull();
        while (line != null && !line.startsWith("data:")) {
            upgraded |= line.equals(EventClients.UPGRADED);
            line = lineOrNull();
        }
        return line == null ? null : line.substring(5).strip();
    }

    /** Whether the events ended because a successor has taken over, which has the next ones. */
    public boolean upgraded() {
        return upgraded;
    }

    private String lineOrNull() throws CommandFailure {
        try {
            // Not in the common pool: with two cores it has one thread, which a silent stream would hold.
            return CompletableFuture.supplyAsync(this::readOrNull, Thread::startVirtualThread)
                    .orTimeout(longestSilence.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException silent) {
            throw CommandFailure.failed("the node has been silent for " + longestSilence.toSeconds()
                    + " s (is the machine up, and the way to it?)");
        }
    }

    private String readOrNull() {
        try {
            return lines.readLine();
        } catch (IOException ignored) {
            // A node that goes away ends the events in one way or the other.
            return null;
        }
    }

    @Override
    public void close() {
        try {
            // Not the reader, which is locked while somebody waits for a line.
            answer.close();
        } catch (IOException ignored) {
            // Nobody wants anything more of it.
        }
    }
}

package io.millrace.proxy.net.transfer;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The process that drains after an upgrade, as its successor sees it. It confirms requests in order.
 *
 * <p>Threading: any thread may call {@link #endConnections} and {@link #kill}, which do not block. The thread that
 * follows the drain sends the requests and takes the replies.
 */
@NullMarked
public final class OldProcess {

    private static final int MAX_QUEUED = 1024;

    /** These fit into the socket's buffer, so that the two processes never both wait to send. */
    private static final int MAX_UNCONFIRMED = 64;

    /** Shorter than a client waits for a change of tiers. */
    private static final long CONFIRM_SECONDS = 3;

    private record Request(TransferMessage message, CompletableFuture<Integer> ended) {}

    private final Queue<Request> queued = new ArrayBlockingQueue<>(MAX_QUEUED);
    private final Queue<CompletableFuture<Integer>> unconfirmed = new ArrayDeque<>();
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private volatile Runnable kill = () -> {};

    OldProcess() {}

    /**
     * Passes the request to {@link UpgradePart#endConnections} there, and gives the count, or 0 once the process has
     * ended. The result fails if the process does not confirm it in time.
     */
    public CompletableFuture<Integer> endConnections(TransferMessage request) {
        CompletableFuture<Integer> ended = new CompletableFuture<>();
        if (!queued.offer(new Request(request, ended))) {
            ended.completeExceptionally(new IOException("too many requests"));
        }
        return ended.applyToEither(gone.thenApply(_ -> 0), count -> count);
    }

    /** Sets how to {@link #kill} it. */
    public void killWith(Runnable action) {
        kill = action;
    }

    /** The result completes when the process has ended. */
    public CompletableFuture<Void> kill() {
        kill.run();
        return gone;
    }

    public void sendQueued(TransferSink predecessor) {
        for (Request next = queued.poll(); next != null; next = queued.poll()) {
            CompletableFuture<Integer> ended = next.ended().orTimeout(CONFIRM_SECONDS, TimeUnit.SECONDS);
            if (unconfirmed.size() < MAX_UNCONFIRMED) {
                unconfirmed.add(ended);
                trySend(next.message(), predecessor);
            }
        }
    }

    private static void trySend(TransferMessage request, TransferSink predecessor) {
        try {
            predecessor.send(request);
        } catch (IOException exited) {
            // Its last messages still have to be read.
        }
    }

    /** Takes the count for the oldest request, which is negative if that has failed. */
    public void onReply(int count) {
        CompletableFuture<Integer> ended = unconfirmed.remove();
        if (count < 0) {
            ended.completeExceptionally(new IOException("it cannot serve the request"));
        } else {
            ended.complete(count);
        }
    }

    void onEnded() {
        gone.complete(null);
    }
}

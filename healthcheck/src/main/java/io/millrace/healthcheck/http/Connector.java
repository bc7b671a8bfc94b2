package io.millrace.healthcheck.http;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;

/**
 * Connects to the first address of a server that works. The next attempt starts when the last one fails or is slow, and
 * a slow one stays in the race. Threading: any thread; each attempt has its own. Spec: after RFC 8305, section 5.
 */
@NullMarked
final class Connector {
    /** Twice the RFC's delay, because an attempt includes the TLS handshake. */
    private static final long ATTEMPT_DELAY_MILLIS = 500;

    private static final int MAX_ATTEMPTS = 16;
    private static final int MAX_FAILED = 256;

    /** The latest is last. Guarded by this. */
    private final List<InetSocketAddress> failed = new ArrayList<>();

    /** Prepares a connection for its first request. */
    interface Opening {
        void open(ServerConnection connection) throws IOException;
    }

    /** Later connections try this address last. */
    synchronized void demote(InetSocketAddress address) {
        failed.remove(address);
        failed.add(address);
        if (failed.size() > MAX_FAILED) {
            failed.remove(0);
        }
    }

    synchronized List<InetSocketAddress> inOrder(List<InetSocketAddress> addresses) {
        return addresses.stream()
                .sorted(Comparator.comparingInt(failed::indexOf))
                .limit(MAX_ATTEMPTS)
                .toList();
    }

    /** Gives up when {@code ended} fails. */
    ServerConnection connect(List<InetSocketAddress> addresses, Opening opening, CompletableFuture<?> ended)
            throws IOException, ExecutionException, InterruptedException {
        CompletableFuture<ServerConnection> winner = new CompletableFuture<>();
        List<ServerConnection> losers = new ArrayList<>();
        List<CompletableFuture<Throwable>> failures = new ArrayList<>();
        try {
            for (InetSocketAddress address : inOrder(addresses)) {
                ServerConnection connection = new ServerConnection(address);
                losers.add(connection);
                CompletableFuture<Throwable> failure = attempt(connection, opening, winner);
                failures.add(failure);
                try {
                    CompletableFuture.anyOf(ended, winner, failure).get(ATTEMPT_DELAY_MILLIS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException slow) {
                    // It may still win.
                }
                if (winner.isDone()) {
                    break;
                }
            }
            var allFailed = CompletableFuture.allOf(failures.toArray(CompletableFuture<?>[]::new));
            CompletableFuture.anyOf(ended, winner, allFailed).get();
            if (!winner.isDone()) {
                // A bad certificate explains more than another address's refusal.
                throw new ExecutionException(
                        Collections.min(failures, Comparator.comparing(each -> each.join() instanceof ConnectException))
                                .join());
            }
            losers.remove(winner.join());
            return winner.join();
        } finally {
            for (ServerConnection loser : losers) {
                loser.close();
                demote(loser.address);
            }
        }
    }

    /** The result completes only if the attempt fails. */
    private static CompletableFuture<Throwable> attempt(
            ServerConnection connection, Opening opening, CompletableFuture<ServerConnection> winner) {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Runnable open = () -> {
            try {
                opening.open(connection);
                winner.complete(connection);
            } catch (IOException | RuntimeException e) {
                failure.complete(e);
            }
        };
        OnDemandThread.daemons("millrace-http-connect").newThread(open).start();
        return failure;
    }
}

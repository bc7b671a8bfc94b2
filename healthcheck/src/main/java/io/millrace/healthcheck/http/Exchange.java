package io.millrace.healthcheck.http;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.jspecify.annotations.NullMarked;

/**
 * A request whose response headers have arrived. Why it chooses the address: HttpClient would give the first one all
 * the time, try it first again in the next call, and report only the last one's failure.
 */
@NullMarked
record Exchange(Attempt attempt, ClassicHttpResponse response) {
    /** Gives up, or later closes the connection, when {@code ended} fails. */
    static Exchange start(
            OutgoingHttp.Connections connections, HttpRequest request, Delayed deadline, CompletableFuture<?> ended)
            throws IOException, ExecutionException, InterruptedException {
        CompletableFuture<byte[]> body = RequestBody.of(request);
        CompletableFuture.anyOf(ended, body).get();
        Deque<InetSocketAddress> addresses = new ArrayDeque<>(connections.resolve(ended));
        boolean repeatable = request.method().matches("GET|HEAD");
        IOException failure = null;
        do {
            InetSocketAddress address = addresses.remove();
            Attempt attempt = new Attempt(connections.server, address, request, body.join());
            attempt.cancelOnFailureOf(ended);
            Duration share = connections.share(Duration.ofNanos(deadline.getDelay(TimeUnit.NANOSECONDS)), addresses);
            Duration longest = connections.server.connectTimeout();
            Future<?> limit = connections.limit(attempt.ready, share.compareTo(longest) < 0 ? share : longest);
            try {
                return new Exchange(attempt, attempt.execute(connections.client));
            } catch (IOException failed) {
                if (Thread.currentThread().isInterrupted()) {
                    throw failed;
                }
                connections.avoid(address);
                if (attempt.sent()) {
                    if (!repeatable || failed instanceof ProtocolException) {
                        throw failed;
                    }
                    repeatable = false;
                    addresses.add(address);
                }
                // A bad certificate explains more than another address's refusal.
                failure = failure != null && failed instanceof ConnectException ? failure : failed;
            } finally {
                limit.cancel(false);
            }
        } while (!addresses.isEmpty() && !ended.isDone());
        throw failure;
    }
}

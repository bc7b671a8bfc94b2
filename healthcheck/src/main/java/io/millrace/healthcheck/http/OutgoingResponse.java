package io.millrace.healthcheck.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response and the stream of its body, which fails at the deadline or the size limit of its {@link OutgoingRequest}.
 *
 * <p>Threading: one reader; any thread may close it. Limits: it reads ahead by one delivery of the JDK's client.
 */
@NullMarked
public final class OutgoingResponse extends InputStream {
    private final String route;
    private final long maxBytes;
    private final HttpResponse<InputStream> head;

    /** Completes at the end of the body, and fails with whatever ends the exchange before that. */
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final BlockingQueue<List<ByteBuffer>> deliveries = new LinkedBlockingQueue<>();
    private final Deque<ByteBuffer> buffers = new ArrayDeque<>();
    private String limited = "the response";
    private long countedBytes;

    /** Sends the request and waits for the response headers. */
    OutgoingResponse(
            OutgoingHttp.Connections connections, HttpRequest request, String route, Duration timeout, long maxBytes)
            throws IOException, InterruptedException {
        this.route = route;
        this.maxBytes = maxBytes;
        // First, so that the deadline also releases the client of a request that cannot start.
        var unusedRelease = ended.whenComplete((none, failure) -> connections.release());
        Runnable expire = () -> ended.completeExceptionally(new HttpTimeoutException("deadline"));
        Future<?> deadline = connections.timer.schedule(expire, timeout.toMillis(), TimeUnit.MILLISECONDS);
        var exchange = connections.client.sendAsync(request, info -> new Receiver());
        var unused = ended.whenComplete((none, failure) -> {
            deadline.cancel(false);
            deliveries.add(List.of());
            if (failure != null) {
                exchange.cancel(true);
                var unusedToo = subscription.thenAccept(Flow.Subscription::cancel);
            }
        });
        try {
            head = exchange.get();
        } catch (ExecutionException | CancellationException failed) {
            // The JDK leaves the connection open after an invalid response. Only an incomplete future can cancel it.
            exchange.newIncompleteFuture().cancel(true);
            ended.completeExceptionally(Objects.requireNonNullElse(failed.getCause(), failed));
            throw failure();
        } catch (InterruptedException stopped) {
            close();
            throw stopped;
        }
        if (status() == 407) {
            // After a refused CONNECT, the JDK delivers no body at all.
            close();
            throw new IOException(describeStatus() + " (expected: the proxy's user and password in "
                    + request.uri().getScheme() + "_proxy)");
        }
    }

    public int status() {
        return head.statusCode();
    }

    /** The status for a message. It names the proxy, which may have sent it. */
    public String describeStatus() {
        return "status " + status() + route;
    }

    /** The JDK's view of this response. Its body is this stream. */
    public HttpResponse<InputStream> head() {
        return head;
    }

    /** The seconds of a {@code Retry-After} header, at most 10 minutes; 0 without one. */
    public static long retryAfterNanos(HttpHeaders headers) {
        long seconds = headers.firstValue("Retry-After")
                .filter(value -> value.matches("[0-9]{1,9}"))
                .map(Long::parseLong)
                .orElse(0L);
        return Math.min(TimeUnit.SECONDS.toNanos(seconds), TimeUnit.MINUTES.toNanos(10));
    }

    public String text() throws IOException {
        return new String(readAllBytes(), StandardCharsets.UTF_8);
    }

    /** The start of the body, for a message. A proxy's error page may repeat its credentials, so these are masked. */
    public String excerpt(int bytes) throws IOException {
        String text = new String(readNBytes(bytes), StandardCharsets.UTF_8);
        for (String value : head.request().headers().allValues("Proxy-Authorization")) {
            text = text.replace(value.substring(value.indexOf(' ') + 1), "(credentials)");
        }
        return text;
    }

    /** Starts the size limit again, for a body that is read one object at a time. */
    public void beginValue() {
        limited = "an object in the response";
        countedBytes = 0;
    }

    /** Receives the rest of the body, so that later reads neither wait nor fail. */
    void buffer() throws IOException {
        buffers.add(ByteBuffer.wrap(readAllBytes()));
        countedBytes = 0;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        while (buffers.isEmpty() || !buffers.getFirst().hasRemaining()) {
            if (buffers.poll() == null && !receive()) {
                return -1;
            }
        }
        int count = Math.min(length, buffers.getFirst().remaining());
        buffers.getFirst().get(into, offset, count);
        countedBytes += count;
        if (countedBytes > maxBytes) {
            String limit = maxBytes > 1 << 20 ? (maxBytes >> 20) + " MiB" : (maxBytes >> 10) + " KiB";
            throw new IOException(limited + route + " is larger than " + limit);
        }
        return count;
    }

    /** Waits for the next delivery. Returns false at the end of the body. */
    private boolean receive() throws IOException {
        if (ended.isDone() && deliveries.isEmpty()) {
            if (ended.isCompletedExceptionally()) {
                throw failure();
            }
            return false;
        }
        var unused = subscription.thenAccept(source -> source.request(1));
        try {
            buffers.addAll(deliveries.take());
            return true;
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("stopped");
        }
    }

    private IOException failure() {
        Throwable cause = ended.handle((none, failure) -> failure).join();
        return new IOException(reason(cause) + route, cause);
    }

    /** Most of the JDK's exceptions have no message, or quote the response, which may repeat a secret of the request. */
    private String reason(@Nullable Throwable failure) {
        String reason = subscription.isDone()
                ? "the connection broke during the response"
                : "the connection was refused or closed";
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = Objects.requireNonNullElse(cause.getMessage(), reason);
            if (cause instanceof HttpTimeoutException) {
                return "timed out";
            } else if (cause instanceof UnresolvedAddressException) {
                return "unknown host";
            } else if (cause instanceof ProtocolException) {
                return "the response is not valid HTTP";
            } else if (message.matches("Tunnel failed, got: \\d+")) {
                return "status " + message.replaceAll("\\D", "") + " for CONNECT";
            } else if (cause instanceof SocketException
                    || cause instanceof SSLException
                    || cause instanceof GeneralSecurityException) {
                reason = message.replaceAll("\\p{Cntrl}", " ");
            }
        }
        return reason;
    }

    /** Closes the connection, unless the whole body has arrived. */
    @Override
    public void close() {
        ended.cancel(false);
    }

    private final class Receiver implements HttpResponse.BodySubscriber<InputStream> {
        @Override
        public CompletionStage<InputStream> getBody() {
            return CompletableFuture.completedStage(OutgoingResponse.this);
        }

        @Override
        public void onSubscribe(Flow.Subscription source) {
            subscription.complete(source);
        }

        @Override
        public void onNext(List<ByteBuffer> delivery) {
            deliveries.add(delivery);
        }

        @Override
        public void onError(Throwable failure) {
            ended.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {
            ended.complete(null);
        }
    }
}

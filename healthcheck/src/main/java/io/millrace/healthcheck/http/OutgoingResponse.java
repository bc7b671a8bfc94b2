package io.millrace.healthcheck.http;

import io.netty.handler.codec.DateFormatter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.io.HttpClientConnection;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response and the stream of its body, which fails at the deadline or the size limit of its {@link OutgoingRequest}.
 *
 * <p>Threading: one reader; any thread may close it. Limits: it reads ahead by one read of the socket.
 */
@NullMarked
public final class OutgoingResponse extends InputStream {
    private static final int MAX_RETRY_AFTER_SECONDS = 600;
    private static final int MAX_SKIPPED_BYTES = 8 << 10;

    private final String route;
    private final long maxBytes;
    private final HttpResponse<InputStream> head;

    /** Completes at the end of the body, and fails with whatever ends the exchange before that. */
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final ReentrantLock reading = new ReentrantLock();
    private final HttpClientConnection connection;
    private InputStream body = InputStream.nullInputStream();
    private String limited = "the response";
    private long countedBytes;

    /** Sends the request and waits for the response headers. */
    OutgoingResponse(
            OutgoingHttp.Connections connections, HttpRequest request, String route, Duration timeout, long maxBytes)
            throws IOException, InterruptedException {
        this.route = route;
        this.maxBytes = maxBytes;
        Future<?> deadline = connections.limit(ended, timeout);
        Duration headTimeout =
                request.timeout().filter(own -> own.compareTo(timeout) < 0).orElse(timeout);
        ScheduledFuture<?> headDeadline = connections.limit(ended, headTimeout);
        var unused = ended.whenComplete((none, failure) -> {
            deadline.cancel(false);
            connections.release();
        });
        try {
            Exchange exchange = Exchange.start(connections, request, headDeadline, ended);
            ClassicHttpResponse received = exchange.response();
            connection = exchange.attempt().ready.join();
            Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            for (Header each : received.getHeaders()) {
                headers.computeIfAbsent(each.getName(), name -> new ArrayList<>())
                        .add(each.getValue());
            }
            head = new ResponseView(
                    received.getCode(),
                    HttpHeaders.of(headers, (name, value) -> true),
                    request,
                    exchange.attempt().getSSLSession(),
                    this);
            if (received.getEntity() != null && received.getEntity().isStreaming()) {
                body = received.getEntity().getContent();
            } else {
                ended.complete(null);
            }
        } catch (IOException | ExecutionException | RuntimeException failed) {
            IOException failure = fail(failed, "the connection was refused or closed");
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw failure.getCause() instanceof Attempt.TunnelException refused && refused.status == 407
                    ? needsPassword(request)
                    : failure;
        } catch (InterruptedException stopped) {
            ended.cancel(false);
            throw stopped;
        } finally {
            headDeadline.cancel(false);
        }
        if (status() == 407) {
            close();
            throw needsPassword(request);
        }
    }

    private IOException needsPassword(HttpRequest request) {
        return new IOException("status 407" + route + " (expected: the proxy's user and password in "
                + request.uri().getScheme() + "_proxy)");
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

    /**
     * The wait that {@code Retry-After} asks for, at most 10 minutes; 0 without one. A date counts from the response's
     * {@code Date}, so that the clocks need not agree, or else from {@code now}.
     */
    public static long retryAfterNanos(HttpHeaders headers, Instant now) {
        String value = headers.firstValue("Retry-After").orElse("");
        double seconds = value.matches("[0-9]+")
                ? Double.parseDouble(value)
                : date(headers, "Retry-After")
                        .map(then -> then.getEpochSecond()
                                - date(headers, "Date").orElse(now).getEpochSecond())
                        .orElse(0L);
        return TimeUnit.SECONDS.toNanos((long) Math.max(0, Math.min(seconds, MAX_RETRY_AFTER_SECONDS)));
    }

    private static Optional<Instant> date(HttpHeaders headers, String name) {
        return headers.firstValue(name).map(DateFormatter::parseHttpDate).map(Date::toInstant);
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
        body = new ByteArrayInputStream(readAllBytes());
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
        int count = receive(into, offset, length);
        if (count < 0) {
            return -1;
        }
        countedBytes += count;
        if (countedBytes > maxBytes) {
            String limit = maxBytes > 1 << 20 ? (maxBytes >> 20) + " MiB" : (maxBytes >> 10) + " KiB";
            throw new IOException(limited + route + " is larger than " + limit);
        }
        return count;
    }

    /** At the end of the body, HttpClient takes the connection back. */
    private int receive(byte[] into, int offset, int length) throws IOException {
        reading.lock();
        try {
            int count = ended.isCompletedExceptionally() ? -1 : body.read(into, offset, length);
            if (count < 0) {
                ended.complete(null);
            }
            if (ended.isCompletedExceptionally()) {
                throw new ClosedChannelException();
            }
            return count;
        } catch (IOException | IllegalStateException broken) {
            IOException failure = fail(Attempt.withoutQuotes(broken), "the connection broke during the response");
            throw Thread.currentThread().isInterrupted() ? new InterruptedIOException("stopped") : failure;
        } finally {
            reading.unlock();
        }
    }

    /** Ends the exchange. The first cause counts, so a deadline is not reported as the closed socket that it leaves. */
    private IOException fail(Exception failed, String usualReason) {
        ended.completeExceptionally(
                failed instanceof ExecutionException ? Objects.requireNonNullElse(failed.getCause(), failed) : failed);
        Throwable cause = ended.handle((none, failure) -> failure).join();
        return new IOException(reason(cause, usualReason) + route, cause);
    }

    /** Other exceptions have no message, or may quote the response, which may repeat a secret of the request. */
    private static String reason(@Nullable Throwable failure, String usual) {
        String reason = usual;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = Objects.requireNonNullElse(cause.getMessage(), reason);
            if (cause instanceof HttpTimeoutException) {
                return "timed out";
            } else if (cause instanceof UnknownHostException) {
                return "unknown host";
            } else if (cause instanceof ProtocolException) {
                return "the response is not valid HTTP";
            } else if (cause instanceof Attempt.TunnelException) {
                return message;
            } else if ((cause instanceof SocketException && !(cause instanceof ConnectException))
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
        if (reading.tryLock()) {
            try {
                if (!ended.isDone()) {
                    // A parser stops just before the end, and the pool takes a connection back only there.
                    connection.setSocketTimeout(Timeout.ONE_MILLISECOND);
                    body.readNBytes(MAX_SKIPPED_BYTES);
                }
            } catch (IOException | IllegalStateException incomplete) {
                // The connection is not reused.
            } finally {
                reading.unlock();
            }
        }
        ended.cancel(false);
    }
}

package io.millrace.healthcheck.http;

import io.netty.handler.codec.DateFormatter;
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
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Date;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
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

    private final String route;
    private final long maxBytes;
    private final HttpResponse<InputStream> head;

    /** Completes at the end of the body, and fails with whatever ends the exchange before that. */
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Whoever takes it out closes or keeps it. */
    private final AtomicReference<@Nullable ServerConnection> connection = new AtomicReference<>();

    private final OutgoingHttp.Connections connections;
    private final ResponseReader reader;
    private @Nullable SSLSession session;
    private final Deque<ByteBuffer> buffers = new ArrayDeque<>();
    private String limited = "the response";
    private long countedBytes;

    /** Sends the request and waits for the response headers. */
    OutgoingResponse(
            OutgoingHttp.Connections connections, HttpRequest request, String route, Duration timeout, long maxBytes)
            throws IOException, InterruptedException {
        this.route = route;
        this.maxBytes = maxBytes;
        this.connections = connections;
        Future<?> deadline = connections.limit(ended, timeout);
        Future<?> headDeadline = connections.limit(ended, request.timeout().orElse(timeout));
        var unused = ended.whenComplete((none, failure) -> {
            deadline.cancel(false);
            disconnect();
            connections.release();
        });
        try {
            reader = send(request);
            var received = reader.awaitHead();
            Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            received.headers()
                    .forEach(each -> headers.computeIfAbsent(each.getKey(), name -> new ArrayList<>())
                            .add(each.getValue()));
            head = new ResponseView(
                    received.status().code(), HttpHeaders.of(headers, (name, value) -> true), request, session, this);
        } catch (IOException | ExecutionException | GeneralSecurityException | RuntimeException failed) {
            IOException failure = fail(failed, "the connection was refused or closed");
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw failure.getCause() instanceof ServerConnection.TunnelException refused && refused.status == 407
                    ? needsPassword(request)
                    : failure;
        } catch (InterruptedException stopped) {
            close();
            throw stopped;
        } finally {
            headDeadline.cancel(false);
        }
        if (status() == 407) {
            close();
            throw needsPassword(request);
        }
        endIfComplete();
    }

    /** Only a GET or HEAD is sent a second time, and only if its connection ends without a byte of the response. */
    private ResponseReader send(HttpRequest request)
            throws IOException, ExecutionException, InterruptedException, GeneralSecurityException {
        CompletableFuture<byte[]> bytes = RequestBytes.of(connections.server, request);
        CompletableFuture.anyOf(ended, bytes).get();
        for (boolean first = true; ; first = false) {
            ServerConnection idle = first ? connections.takeIdle() : null;
            ServerConnection next = idle == null ? connections.connect(request, ended) : idle;
            connection.set(next);
            if (ended.isDone()) {
                disconnect();
            }
            session = next.session();
            ResponseReader response = next.newReader(request.method(), buffers);
            try {
                next.write(bytes.join());
                response.awaitHead();
                return response;
            } catch (IOException failed) {
                disconnect();
                if (Thread.currentThread().isInterrupted()) {
                    throw failed;
                }
                connections.avoid(next.address);
                if (!first
                        || response.begun()
                        || ended.isDone()
                        || !request.method().matches("GET|HEAD")) {
                    throw failed;
                }
            }
        }
    }

    private synchronized void disconnect() {
        ServerConnection open = connection.getAndSet(null);
        if (open != null) {
            open.close();
        }
    }

    /** It shares a lock with {@link #disconnect}, so that a connection is kept before its server is released. */
    private synchronized void endIfComplete() {
        ServerConnection spare = reader.reusable() ? connection.getAndSet(null) : null;
        if (spare != null) {
            connections.keep(spare);
        }
        if (reader.complete()) {
            ended.complete(null);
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

    /** As {@link #retryAfterNanos(HttpHeaders, Instant)}, but a date counts only beside a {@code Date} header. */
    public static long retryAfterNanos(HttpHeaders headers) {
        return retryAfterNanos(headers, Instant.MAX);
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

    /** Waits for more of the body. Returns false at its end. */
    private boolean receive() throws IOException {
        if (reader.complete()) {
            return false;
        }
        try {
            if (ended.isDone()) {
                throw new ClosedChannelException();
            }
            reader.receive();
        } catch (IOException broken) {
            IOException failure = fail(broken, "the connection broke during the response");
            throw Thread.currentThread().isInterrupted() ? new InterruptedIOException("stopped") : failure;
        }
        endIfComplete();
        return true;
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
            } else if (cause instanceof ServerConnection.TunnelException) {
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
        ended.cancel(false);
    }
}

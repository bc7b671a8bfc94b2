package io.millrace.proxy.feature.otlp;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.healthcheck.thread.Backoff;
import io.millrace.proxy.control.RetryAfter;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.traffic.log.ProcessLog;
import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.HttpResponse;
import io.opentelemetry.sdk.common.export.HttpSender;
import io.opentelemetry.sdk.common.export.HttpSenderProvider;
import io.opentelemetry.sdk.common.export.MessageWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests of an OpenTelemetry exporter through the node's HTTP client, with the retries of OTLP/HTTP.
 *
 * <p>Threading: it blocks the thread of its {@link Push}, for 10 s at most. Any thread may shut it down.
 */
@NullMarked
final class ExportSender implements HttpSender, ComponentLoader {
    private static final Duration TIMEOUT = Duration.ofSeconds(Push.CALL_SECONDS);
    private static final int MAX_RESPONSE_BYTES = 4 << 20;
    private static final Set<Integer> RETRYABLE = Set.of(429, 502, 503, 504);
    private static final Backoff RETRY = new Backoff(TimeUnit.SECONDS.toNanos(1), TimeUnit.SECONDS.toNanos(3));

    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX_MESSAGE_CHARS = 500;
    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(ExportSender.class);

    /** The exporter would print each failure to standard error. The JDK forgets the level of an unreferenced logger. */
    private static final Logger LIBRARY = Logger.getLogger("io.opentelemetry");

    static {
        if (ProcessLog.isOwned()) {
            LIBRARY.setLevel(Level.OFF);
        }
    }

    private record Accepted(int getStatusCode, String getStatusMessage) implements HttpResponse {
        @Override
        public byte[] getResponseBody() {
            return new byte[0];
        }
    }

    private final OutgoingHttp http;
    private final URI url;
    private final String items;
    private final RetryAfter retryAfter = new RetryAfter();
    private final Map<String, String> headers = new LinkedHashMap<>();
    private final RandomGenerator random = new SplittableRandom(Seeds.next());
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable Thread sending;
    private long nextLogNanos = NanoClock.now();

    /** Since the last warning. */
    private long rejected;

    /** @param items what a request holds, for the log */
    ExportSender(OutgoingHttp http, URI url, String items) {
        this.items = items;
        this.http = http;
        this.url = url;
    }

    @Override
    public <T> Iterable<T> load(Class<T> service) {
        HttpSenderProvider provider = config -> {
            config.getHeadersSupplier().get().forEach((name, values) -> headers.put(name, String.join(", ", values)));
            headers.put("Content-Type", config.getContentType());
            return this;
        };
        return service.isInstance(provider) ? List.of(service.cast(provider)) : List.of();
    }

    @Override
    public void send(MessageWriter message, Consumer<HttpResponse> onResponse, Consumer<Throwable> onError) {
        sending = Thread.currentThread();
        try {
            ByteArrayOutputStream body = new ByteArrayOutputStream();
            message.writeMessage(body);
            onResponse.accept(
                    post(HttpRequest.newBuilder(url).POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray()))));
        } catch (IOException | InterruptedException failed) {
            onError.accept(failed);
        } catch (IllegalArgumentException quotesTheValue) {
            onError.accept(new IOException("invalid header"));
        }
    }

    private Accepted post(HttpRequest.Builder message) throws IOException, InterruptedException {
        long deadlineNanos = NanoClock.now() + TIMEOUT.toNanos();
        long waitNanos = retryAfter.remainingNanos(url, NanoClock.now());
        if (waitNanos >= TIMEOUT.toNanos()) {
            throw new IOException("the collector has asked to wait (Retry-After)");
        }
        for (int attempt = 1; !closed.await(waitNanos, TimeUnit.NANOSECONDS); attempt++) {
            waitNanos = RETRY.nanos(attempt, random);
            Duration left = Duration.ofNanos(deadlineNanos - NanoClock.now());
            OutgoingRequest request = http.request(message, left, MAX_RESPONSE_BYTES);
            headers.forEach(request::header);
            boolean busy = false;
            try {
                OutgoingResponse response = request.send();
                if (response.status() / 100 == 2) {
                    report(PartialSuccess.of(response.readAllBytes()));
                    return new Accepted(response.status(), "");
                }
                busy = RETRYABLE.contains(response.status());
                long askedNanos = RetryAfter.nanos(response);
                retryAfter.hold(url, askedNanos, NanoClock.now());
                waitNanos = Math.max(waitNanos, askedNanos);
                throw new IOException(response.describeStatus());
            } catch (IOException failed) {
                boolean retryable = busy || (failed.getCause() != null && !(failed.getCause() instanceof SSLException));
                if (waitNanos >= deadlineNanos - NanoClock.now() || !retryable) {
                    throw failed;
                }
            }
        }
        throw new InterruptedException("stopped");
    }

    /** OTLP forbids a retry after a partial success. */
    private void report(PartialSuccess partial) {
        rejected += partial.rejected();
        if (partial.equals(PartialSuccess.NONE) || NanoClock.now() - nextLogNanos < 0) {
            return;
        }
        nextLogNanos = NanoClock.now() + LOG_INTERVAL_NANOS;
        String message = partial.message().isEmpty() ? "no reason given" : partial.message();
        message = message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS))
                .replaceAll("\\p{Cc}", " ");
        if (rejected == 0) {
            LOG.warn("the collector {} accepted all {}, with a warning: {}", url.getHost(), items, message);
        } else {
            LOG.warn("the collector {} rejected {} {}: {}", url.getHost(), rejected, items, message);
        }
        rejected = 0;
    }

    @Override
    public CompletableResultCode shutdown() {
        closed.countDown();
        Thread thread = sending;
        if (thread != null) {
            thread.interrupt();
        }
        return CompletableResultCode.ofSuccess();
    }
}

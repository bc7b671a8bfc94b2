package io.millrace.proxy.feature.policy.auth;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.healthcheck.thread.Backoff;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.control.RetryAfter;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current keys of one source. A thread of its own reads them again, so a slow provider delays no other.
 *
 * <p>Errors: a failed read keeps the last keys. Threading: any thread.
 */
@NullMarked
final class WatchedKeys implements AutoCloseable {
    /** The least time between two reads that tokens cause. */
    static final long DEMAND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(WatchedKeys.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Backoff RETRY = new Backoff(TimeUnit.MILLISECONDS.toNanos(250), TimeUnit.SECONDS.toNanos(10));
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final KeySource source;
    private final LongSupplier clock;
    private final LongAdder failures;
    private final OutgoingHttp http;
    private final Consumer<Download> onDownload;
    private final ScheduledExecutorService reader = OnDemandThread.named("millrace-jwt-keys");

    private volatile KeySet keys;

    /** The JWKS that {@link #keys} came from; null for a file, and before the first download. */
    private volatile @Nullable String jwks;

    private volatile long confirmedNanos;
    private volatile @Nullable String failure;

    /** The wait that the last response asked for. Until the timer ends it, no token starts a read. */
    private volatile long retryAfterNanos;

    // Guarded by this.
    private @Nullable CompletableFuture<Void> running;
    private @Nullable Future<?> timer;
    private long demandedNanos;

    // Owned by the reader.
    private long failuresInARow;
    private long warnedNanos;
    private boolean warned;

    /** @param earlier one for the same file or URL with other settings, whose keys and counts this one continues */
    WatchedKeys(
            KeySource source,
            @Nullable WatchedKeys earlier,
            OutgoingHttp http,
            LongSupplier clock,
            Consumer<Download> onDownload) {
        this.onDownload = onDownload;
        this.http = http;
        this.source = source;
        this.clock = clock;
        long nowNanos = clock.getAsLong();
        demandedNanos = nowNanos - DEMAND_INTERVAL_NANOS;
        warnedNanos = nowNanos - LOG_INTERVAL_NANOS;
        failures = earlier == null ? new LongAdder() : earlier.failures;
        if (earlier != null && earlier.source.location().equals(source.location())) {
            keys = earlier.keys;
            jwks = earlier.jwks;
            confirmedNanos = earlier.confirmedNanos;
        } else {
            keys = source.location() instanceof KeyLocation.File file ? file.keys() : KeySet.EMPTY;
            confirmedNanos = nowNanos;
        }
    }

    KeySource source() {
        return source;
    }

    KeySet current() {
        return keys;
    }

    JwtReport.Keys report() {
        return new JwtReport.Keys(source.location().label(), keys.size(), (long) ageSeconds(), failure);
    }

    LongAdder failures() {
        return failures;
    }

    double ageSeconds() {
        return (clock.getAsLong() - confirmedNanos) / 1e9;
    }

    /** The last download from a URL, as an upgrade passes it on. */
    record Download(String url, String jwks, double ageSeconds) {}

    @Nullable
    Download lastDownload() {
        String text = jwks;
        return text != null && source.location() instanceof KeyLocation.Url url
                ? new Download(url.uri().toString(), text, ageSeconds())
                : null;
    }

    /** Starts with an earlier download if it is from this URL. Call it before the first {@link #refresh}. */
    void inherit(Download download) {
        if (source.location() instanceof KeyLocation.Url url
                && url.uri().toString().equals(download.url())) {
            keys = KeyParser.published(download.jwks());
            jwks = download.jwks();
            confirmedNanos = clock.getAsLong() - (long) (download.ageSeconds() * 1e9);
        }
    }

    /** Starts with what was last read from the same file, instead of the keys that an old configuration has. */
    void continueFrom(WatchedKeys earlier) {
        keys = earlier.keys;
        confirmedNanos = earlier.confirmedNanos;
    }

    /** Completes when no read is under way. */
    synchronized CompletableFuture<Void> pendingRead() {
        return running == null ? CompletableFuture.completedFuture(null) : running;
    }

    /** Reads the keys now, unless a read is under way, and from then on periodically. */
    synchronized void refresh() {
        if (running == null && !reader.isShutdown()) {
            running = new CompletableFuture<>();
            if (timer != null) {
                timer.cancel(false);
            }
            reader.execute(this::read);
        }
    }

    /**
     * Returns the read that a token may wait for whose key is not among {@code tried}. It is complete if the keys have changed since,
     * and null if the last one was too recent.
     */
    synchronized @Nullable CompletableFuture<Void> demand(KeySet tried) {
        if (!keys.equals(tried)) {
            return CompletableFuture.completedFuture(null);
        }
        if (running == null && retryAfterNanos == 0 && clock.getAsLong() - demandedNanos >= DEMAND_INTERVAL_NANOS) {
            demandedNanos = clock.getAsLong();
            refresh();
        }
        return running;
    }

    /** Repeats a failed read, unless the provider has asked to wait. */
    void retryNow() {
        if (failing() && retryAfterNanos == 0) {
            refresh();
        }
    }

    boolean failing() {
        return failure != null;
    }

    private void read() {
        retryAfterNanos = 0;
        long delayNanos =
                Math.min(RETRY.nanos(++failuresInARow), source.refresh().toNanos());
        try {
            use(
                    source.location() instanceof KeyLocation.File file
                            ? KeyParser.file(file.path())
                            : download(((KeyLocation.Url) source.location()).uri()));
            delayNanos = source.refresh().toNanos();
            failuresInARow = 0;
        } catch (IOException | IllegalArgumentException failed) {
            fail(String.valueOf(failed.getMessage()));
        } catch (RuntimeException unexpected) {
            fail(unexpected.getClass().getName());
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } finally {
            finish(Math.max(delayNanos, retryAfterNanos));
        }
    }

    private KeySet download(URI url) throws IOException, InterruptedException {
        try (OutgoingResponse response = http.request(url, TIMEOUT, KeyLocation.MAX_KIBIBYTES * 1024L)
                .header("Accept", "application/json, application/jwk-set+json")
                .trusting(source.trusted())
                .open()) {
            if (response.status() != 200) {
                retryAfterNanos = RetryAfter.nanos(response);
                throw new IOException(response.describeStatus());
            }
            String text = response.text();
            KeySet read = KeyParser.published(text);
            jwks = text;
            onDownload.accept(new Download(url.toString(), text, 0));
            return read;
        }
    }

    /** A valid set without keys withdraws them all, and is also reported as a failure. */
    private void use(KeySet read) throws IOException {
        boolean changed = !read.equals(keys);
        keys = read;
        if (read.isEmpty()) {
            if (changed) {
                // An earlier warning has said that the keys stay in use.
                warnedNanos = clock.getAsLong() - LOG_INTERVAL_NANOS;
            }
            throw new IOException(KeySet.NO_USABLE_KEY);
        }
        confirmedNanos = clock.getAsLong();
        if (changed || warned) {
            LOG.info("jwt keys {}: {} in use", source.location().label(), read.size());
        }
        warned = false;
        failure = null;
    }

    private void fail(String reason) {
        if (reader.isShutdown()) {
            return;
        }
        failures.increment();
        failure = Refused.printable(reason);
        if (clock.getAsLong() - warnedNanos >= LOG_INTERVAL_NANOS) {
            warnedNanos = clock.getAsLong();
            warned = true;
            LOG.warn("jwt keys {}: {}; {}", source.location().label(), failure, consequence(keys.size()));
        }
    }

    /** What a failed read means for clients. */
    static String consequence(int keys) {
        return keys == 0 ? "requests with a token get 503" : "the last keys stay in use";
    }

    private void finish(long delayNanos) {
        CompletableFuture<Void> done;
        synchronized (this) {
            done = running;
            running = null;
            if (!reader.isShutdown()) {
                timer = reader.schedule(this::refresh, delayNanos, TimeUnit.NANOSECONDS);
            }
        }
        if (done != null) {
            done.complete(null);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            reader.shutdownNow();
        }
        finish(0);
    }
}

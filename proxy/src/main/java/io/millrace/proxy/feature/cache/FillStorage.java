package io.millrace.proxy.feature.cache;

import io.millrace.proxy.feature.cache.FillEvent.Arrived;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.traffic.http.HttpDate;
import io.millrace.proxy.traffic.policy.InternalRedirect;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the response of one {@link Fill} does to the store: it is stored, or it confirms or removes an old one.
 *
 * <p>Threading: the fill's worker; {@link #outdated} on any.
 */
@NullMarked
final class FillStorage {

    /** Heads stay well within the limits of their parser, also after a 304 has added to them. */
    private static final int MAX_HEADER_BYTES = 24 * 1024;

    private static final int MAX_HEADERS = 120;

    final CacheConfig config;
    final CacheStore store;
    private final CacheRequest request;
    private final LongSupplier clock;
    private final long sentNanos;

    private volatile Fills.@Nullable Watch watch;
    /** The stored response that is being refreshed, with a reference to its body. */
    private @Nullable StoredResponse old;

    FillStorage(CacheConfig config, CacheStore store, CacheRequest request, LongSupplier clock) {
        this.config = config;
        this.store = store;
        this.request = request;
        this.clock = clock;
        this.sentNanos = clock.getAsLong();
    }

    /** Gives the request the validators of the response that it refreshes, if any. {@link #close} must follow. */
    void open(RequestHead sent, @Nullable StoredResponse refreshed) {
        watch = store.fills.watch(request.url());
        // The watch misses a purge that began earlier, and a 304 would undo that purge.
        if (refreshed != null
                && !store.isPurging(request.url())
                && variants().contains(refreshed)
                && refreshed.body.tryRetain()) {
            old = refreshed;
            Conditions.removeValidators(sent);
            addValidator(sent, Conditions.IF_NONE_MATCH, refreshed.etag);
            addValidator(sent, Conditions.IF_MODIFIED_SINCE, refreshed.lastModified);
        }
    }

    private static void addValidator(RequestHead head, HeaderName name, @Nullable String value) {
        if (value != null) {
            head.add(name, value);
        }
    }

    @Nullable
    StoredResponse old() {
        return old;
    }

    List<StoredResponse> variants() {
        return store.variants(request.url(), sentNanos);
    }

    long elapsedNanos() {
        return clock.getAsLong() - sentNanos;
    }

    /** The old response if it may take the place of an error. */
    @Nullable
    StoredResponse fallback() {
        return old != null && old.coversError(config, clock.getAsLong()) ? old : null;
    }

    /** Whether the URL has been invalidated or purged since the request was sent. */
    boolean outdated() {
        Fills.Watch current = watch;
        return current != null && current.outdated;
    }

    /** Returns the old response with the headers of a 304 (RFC 9111 section 4.3.4). Null for any other response. */
    @Nullable
    Arrived tryConfirm(RequestHead sent, ResponseHead head) {
        StoredResponse confirmed = old;
        if (head.status() != 304
                || redirects(head)
                || confirmed == null
                || (confirmed.etag == null && confirmed.lastModified == null)) {
            return null;
        }
        HeaderLines update = bounded(head) ? HeaderLines.of(head) : new HeaderLines(List.of());
        HeaderLines headers = dated(HeaderLines.parse(confirmed.headers).updatedBy(update));
        Freshness freshness = freshness(headers);
        Variant variant = storedVariant(sent, confirmed.status, headers, freshness);
        StoredResponse updated = new StoredResponse(
                confirmed.status,
                headers,
                freshness,
                variant == null ? confirmed.variant : variant,
                confirmed.body,
                confirmed.timing.revalidated(sentNanos, clock.getAsLong()));
        boolean stored = variant != null
                && bounded(head)
                && updated.headers.length <= MAX_HEADER_BYTES
                && headers.lines().size() <= MAX_HEADERS;
        if (variant == null && varyIfStorable(confirmed.status, headers, freshness) != null) {
            // The new headers may be one user's, but the old response is still the current one.
            store.fills.markUnshared(request, clock.getAsLong());
        } else if (!stored) {
            onUnshared(304);
        }
        return new Arrived(updated, 304, headers.value("Age"), stored);
    }

    /** Returns a response with an empty body for the caller to write, or null if it cannot be stored. */
    @Nullable
    Arrived tryStore(RequestHead sent, ResponseHead head, BodyFraming framing) {
        // A body that ends with the connection could be truncated without a sign.
        if (!eligible(sent, head) || framing == BodyFraming.UNTIL_CLOSE) {
            return null;
        }
        long length = framing == BodyFraming.NONE ? 0 : head.contentLength();
        HeaderLines headers = dated(HeaderLines.of(head));
        int status = head.status();
        // A range may have the whole body. After If-Range it may still lack headers (RFC 9110 section 15.3.7).
        if (status == 206
                && length > 0
                && length == Conditions.completeLength(headers)
                && sent.find(Conditions.IF_RANGE) < 0) {
            status = 200;
            headers = headers.without(List.of("Content-Range"));
        }
        Freshness freshness = freshness(headers);
        Variant variant = storedVariant(sent, status, headers, freshness);
        StoredBody body = variant == null ? null : StoredBody.begin(store.memory, length);
        if (variant == null || body == null) {
            return null;
        }
        Timing timing = Timing.of(sentNanos, clock.getAsLong());
        return new Arrived(
                new StoredResponse(status, headers, freshness, variant, body, timing),
                head.status(),
                headers.value("Age"),
                true);
    }

    /**
     * Takes a response that is not stored. Returns whether it is a 206 or 304 whose whole response is worth fetching.
     *
     * @param tried false if the fill was not meant to store it
     */
    boolean onPassed(RequestHead sent, ResponseHead head, boolean tried) {
        int status = head.status();
        boolean isGet = sent.method() == Method.GET;
        if (status >= 500 || status == 416 || (!isGet && old != null && status == old.status)) {
            return false;
        }
        boolean wholeWanted =
                tried && (status == 206 || status == 304) && eligible(sent, head) && isWholeReusable(sent, head);
        // Some backends leave Cache-Control out of a 304. That says nothing about an anonymous client's whole response.
        boolean inconclusive = status == 304
                && request.identity() == CacheRequest.Identity.ANONYMOUS
                && head.find(CacheRequest.CACHE_CONTROL) < 0;
        if (tried && isGet && !wholeWanted && !inconclusive) {
            onUnshared(status);
        } else {
            removeOld(status);
        }
        return wholeWanted && !store.fills.isUnshared(request, clock.getAsLong());
    }

    private boolean isWholeReusable(RequestHead sent, ResponseHead partial) {
        HeaderLines headers = dated(HeaderLines.of(partial));
        Freshness freshness = freshness(headers);
        return storedVariant(sent, 200, headers, freshness) != null
                && config.lifetimeNanos(200, freshness) > TimeUnit.SECONDS.toNanos(freshness.age())
                && Conditions.completeLength(headers) <= store.memory.maxBodyBytes();
    }

    /** The backend's current response for the URL cannot be stored. */
    void onUnshared(int status) {
        store.fills.markUnshared(request, clock.getAsLong());
        removeOld(status);
    }

    /** A stale response goes once the backend has something else for its URL. A client cannot remove a fresh one. */
    private void removeOld(int status) {
        if (old != null
                && status < 500
                && status != 400
                && status != 429
                && old.leftNanos(config, clock.getAsLong()) <= 0) {
            store.remove(request.url(), old::equals);
        }
    }

    /** Only a complete response shows that requests can wait for each other again: a body may still outgrow the cache. */
    void keep(StoredResponse complete) {
        if (config.lifetimeNanos(complete.status, complete.freshness) > 0) {
            store.fills.unmark(request);
        }
        Objects.requireNonNull(watch).ifCurrent(() -> store.put(request.url(), complete));
    }

    private static boolean eligible(RequestHead sent, ResponseHead head) {
        return sent.method() == Method.GET && bounded(head) && !redirects(head);
    }

    private static boolean bounded(ResponseHead head) {
        return head.length() <= MAX_HEADER_BYTES && head.fieldCount() <= MAX_HEADERS;
    }

    /** The body is a placeholder, and the backend decides for each request who gets the file. */
    private static boolean redirects(ResponseHead head) {
        return head.find(InternalRedirect.HEADER) >= 0;
    }

    private static HeaderLines dated(HeaderLines headers) {
        return headers.has("Date") ? headers : headers.with(List.of(new HeaderLines.Line("Date", HttpDate.now())));
    }

    private Freshness freshness(HeaderLines headers) {
        long delaySeconds = TimeUnit.NANOSECONDS.toSeconds(elapsedNanos());
        return Freshness.of(headers, WallClock.source().instant(), delaySeconds);
    }

    /** The requests that the response is stored for; null if it must not be stored. */
    private @Nullable Variant storedVariant(RequestHead sent, int status, HeaderLines headers, Freshness freshness) {
        List<HeaderName> vary = varyIfStorable(status, headers, freshness);
        if (vary == null || request.isPersonal(sent, headers, vary)) {
            return null;
        }
        if (config.lifetimeNanos(status, freshness) == 0) {
            // Each client has to validate it.
            store.fills.markUnshared(request, clock.getAsLong());
        }
        return Variant.of(request, vary, sent);
    }

    /** The names in Vary; null if the headers allow no stored response that this request could get. */
    private @Nullable List<HeaderName> varyIfStorable(int status, HeaderLines headers, Freshness freshness) {
        return request.shares(freshness) && StoredResponse.storable(status, headers, freshness, config)
                ? Variant.parseVary(headers.list("Vary"))
                : null;
    }

    void close() {
        if (old != null) {
            old.body.release();
            old = null;
        }
        if (watch != null) {
            store.fills.unwatch(request.url(), watch);
        }
    }
}

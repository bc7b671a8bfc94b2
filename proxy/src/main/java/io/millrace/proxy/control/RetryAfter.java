package io.millrace.proxy.control;

import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.proxy.net.loop.WallClock;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The URLs whose error responses have asked a recurring caller to wait.
 *
 * <p>Threading: any thread. Limits: beyond {@value #MAX_URLS} URLs, the oldest is forgotten.
 */
@NullMarked
public final class RetryAfter {
    /** Traffic depends on these calls, so a maintenance page must not stop them for long after it is gone. */
    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final int MAX_URLS = 256;

    private final Map<URI, Long> notBeforeNanos = new LinkedHashMap<>();

    /** The wait that a response asks for; 0 for none. */
    public static long nanos(OutgoingResponse response) {
        long askedNanos = OutgoingResponse.retryAfterNanos(
                response.head().headers(), WallClock.source().instant());
        return response.status() < 300 ? 0 : Math.min(askedNanos, MAX_WAIT_NANOS);
    }

    public synchronized void hold(URI url, long waitNanos, long nowNanos) {
        notBeforeNanos.remove(url);
        if (waitNanos > 0) {
            notBeforeNanos.put(url, nowNanos + waitNanos);
        }
        if (notBeforeNanos.size() > MAX_URLS) {
            notBeforeNanos.remove(notBeforeNanos.keySet().iterator().next());
        }
    }

    /** 0 if the URL may be called. */
    public synchronized long remainingNanos(URI url, long nowNanos) {
        return Math.max(0, notBeforeNanos.getOrDefault(url, nowNanos) - nowNanos);
    }
}

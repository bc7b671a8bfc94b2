package io.millrace.proxy.traffic.http;

import io.millrace.healthcheck.outlier.Passage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Decides which failures of a request count against its endpoint. Threading: the event loop. */
@NullMarked
final class EndpointBlame {

    /**
     * How long after a request a reused connection may close without blame: the close was already on its way, as when a
     * backend ends an idle connection. It is more than a round trip between zones.
     */
    private static final long CROSSING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long a client must have sent nothing of its body for the backend to be right to close. */
    private static final long STALLED_UPLOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private EndpointBlame() {}

    /**
     * Judges a connection that ended before the response was complete.
     *
     * <p>A new connection that is reset before the first byte counts as refused, unless the endpoint serves others
     * meanwhile or fails on this path only. Then the request is the cause, and no client should be able to take an
     * endpoint away from all others. For the same reason there is no blame if the client's behavior ended the connection.
     *
     * @param uploadQuietNanos how long an incomplete request body has not moved; 0 for a complete request
     */
    static void connectionLost(
            UpstreamStream upstream, Passage passage, boolean responseBegun, long uploadQuietNanos, long nowNanos) {
        boolean crossed = !responseBegun && upstream.reused() && nowNanos - passage.sentNanos() <= CROSSING_NANOS;
        boolean uploadStalled = uploadQuietNanos >= STALLED_UPLOAD_NANOS && !upstream.blocked();
        if (!crossed && !uploadStalled && !upstream.endedForClients()) {
            boolean refused =
                    !responseBegun && !upstream.reused() && upstream.broken() && !passage.othersWereAnswered();
            passage.failed(nowNanos);
            if (refused && !upstream.endpoint().traffic().failsOnOnePath()) {
                upstream.endpoint().unreachable("reset before the first byte", nowNanos);
            }
        }
        passage.end();
    }

    /**
     * Judges a failed request. A request timeout counts against the endpoint that had it for most of the time.
     *
     * @param awaitsResponse whether the request is complete and no response has begun
     */
    static void requestFailed(
            Failure failure, Passage passage, boolean awaitsResponse, long requestTimeoutNanos, long nowNanos) {
        boolean slow = failure == Failure.REQUEST_TIMEOUT
                && awaitsResponse
                && passage.ageNanos(nowNanos) >= requestTimeoutNanos / 2;
        if (slow || failure == Failure.BAD_ANSWER) {
            passage.failed(nowNanos);
        }
    }
}

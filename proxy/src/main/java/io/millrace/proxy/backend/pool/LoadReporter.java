package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.overload.Permit;
import io.millrace.proxy.backend.upstream.Endpoint;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reports each attempt of a request in a pool with {@code overload} to its endpoint's {@link LearnedLimit}. The latency is the
 * connect plus the time from the end of the request to the response head, so an upload or a stream adds nothing.
 *
 * <p>Threading: the request's worker. Reused for each attempt.
 */
@NullMarked
public final class LoadReporter {

    private @Nullable LearnedLimit limit;
    private @Nullable EndpointSlot slot;
    private boolean unanswered;
    private long kind;
    private long begunNanos;
    private long connectNanos;

    /** An endpoint has been picked. {@code taken} is null unless the pool limits requests at present. */
    public void begin(Pool pool, Endpoint endpoint, @Nullable EndpointSlot taken, long requestKind, long nowNanos) {
        end();
        limit = endpoint.learnedLimit();
        slot = taken;
        kind = requestKind;
        begunNanos = nowNanos;
        connectNanos = 0;
        unanswered = false;
        limit.onSent(kind, nowNanos);
        if (limit.enforced(nowNanos)) {
            pool.counters().limiter().engage(nowNanos);
        }
    }

    public void onConnected(long nowNanos) {
        connectNanos = nowNanos - begunNanos;
    }

    public void onResponse(int status, long sentNanos, long nowNanos) {
        if (limit != null && !unanswered) {
            limit.onResponse(permit(), kind, Math.max(1, connectNanos + nowNanos - sentNanos), status < 400, nowNanos);
            if (slot != null) {
                slot.onResponse();
            }
        }
        limit = null;
        slot = null;
    }

    /** The endpoint has had the whole request since {@code sentNanos}, and its client no longer waits. */
    public void onUnanswered(long sentNanos, long nowNanos) {
        if (limit != null && !unanswered) {
            unanswered = true;
            long queuedNanos = slot == null ? 0 : slot.waitedNanos(nowNanos);
            limit.onUnanswered(permit(), kind, queuedNanos, connectNanos + nowNanos - sentNanos, nowNanos);
        }
    }

    public void end() {
        if (limit != null && !unanswered) {
            limit.onWithdrawn(begunNanos);
        }
        limit = null;
        slot = null;
    }

    private @Nullable Permit permit() {
        return slot == null ? null : slot.permit;
    }
}

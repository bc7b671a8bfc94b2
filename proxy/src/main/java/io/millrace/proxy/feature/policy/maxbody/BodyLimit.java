package io.millrace.proxy.feature.policy.maxbody;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** The policy {@code max-body}. As a filter it checks Content-Length; as a stage, bodies of unknown length. */
@NullMarked
final class BodyLimit implements RequestFilter, RequestBodyStage, RequestBodyStage.Factory {

    private final long maxBytes;
    private final PolicyCounter rejected;
    private final LocalResponse tooLarge = LocalResponse.error(413, "request body too large")
            .failure("body_too_large")
            .build();

    BodyLimit(long maxBytes, PolicyCounter rejected) {
        this.maxBytes = maxBytes;
        this.rejected = rejected;
    }

    @Override
    public Decision apply(Request request) {
        return rejects(request, request.head().contentLength()) ? tooLarge : Decision.CONTINUE;
    }

    @Override
    public RequestBodyStage open(Request request, Pool pool, boolean bodyFollows) {
        return this;
    }

    @Override
    public boolean onData(Request request, ByteBuf source, int bytes, long totalBytes) {
        return !rejects(request, totalBytes);
    }

    @Override
    public boolean allowSplice() {
        return true;
    }

    /** Whether a body of this size is too large, which is then counted. */
    @Override
    public boolean rejects(Request request, long bytes) {
        if (bytes <= maxBytes) {
            return false;
        }
        request.record(rejected);
        return true;
    }
}

package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** The policy {@code max-body}. As a filter it checks Content-Length; the exchange asks it while other bodies stream. */
@NullMarked
public final class BodyLimit implements RequestFilter {

    private final long maxBytes;
    private final PolicyCounter rejected;
    private final LocalResponse tooLarge = LocalResponse.error(413, "request body too large")
            .failure("body_too_large")
            .build();

    public BodyLimit(long maxBytes, PolicyCounter rejected) {
        this.maxBytes = maxBytes;
        this.rejected = rejected;
    }

    @Override
    public Decision apply(Request request) {
        return rejects(request, request.head().contentLength()) ? tooLarge : Decision.CONTINUE;
    }

    /** Whether a body of this size is too large, which is then counted. */
    public boolean rejects(Request request, long bytes) {
        if (bytes <= maxBytes) {
            return false;
        }
        request.record(rejected);
        return true;
    }
}

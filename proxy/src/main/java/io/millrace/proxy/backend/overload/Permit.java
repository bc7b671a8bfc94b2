package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/** One request's part of an enforced {@link LearnedLimit}, whose monitor guards it. */
@NullMarked
public final class Permit {

    final long issuedNanos;

    boolean abandoned;

    /** Whether its client left before the response. Threading: the request's worker. */
    public boolean abandoned() {
        return abandoned;
    }

    Permit(long issuedNanos) {
        this.issuedNanos = issuedNanos;
    }
}

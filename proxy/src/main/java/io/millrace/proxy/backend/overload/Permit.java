package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/** One request's part of an enforced {@link LearnedLimit}, whose monitor guards it. */
@NullMarked
public final class Permit {
    final long issuedNanos;
    final long kind;
    boolean open = true;
    boolean abandoned;

    /** How long its client waited; 0 if that says nothing about a queue, as for an error. */
    long waitedNanos;

    Permit(long kind, long issuedNanos) {
        this.kind = kind;
        this.issuedNanos = issuedNanos;
    }

    /** Whether its client left before the response. Threading: the request's worker. */
    public boolean abandoned() {
        return abandoned;
    }
}

package io.millrace.sessionsync.control;

import io.millrace.sessionsync.key.Mix;

/**
 * What one node said about one subject; of two about the same the later stays, but for {@link #KEY}.
 *
 * @param kind one of those named here; others, of later versions, are kept and passed on as they are
 * @param scope 16 bits that tell apart several records about one subject, such as the node a verdict is of; else 0
 * @param subject the hash of an endpoint, or of whatever the kind is about
 * @param version when it was said
 * @param origin who said it, in 16 bits
 * @param value what was said
 */
public record ControlRecord(int kind, int scope, long subject, long version, int origin, long value) {

    /** The sessions of an endpoint that were assigned up to the record's version are void; the value is 0. */
    public static final int VOID = 1;

    /**
     * What the key is made from under which the cluster's nodes hash what clients are known by. Of two the earlier one stays: the nodes
     * that run know their clients by it.
     */
    public static final int KEY = 4;

    /** Whether this stays where it meets {@code other}, which is about the same. */
    public boolean follows(ControlRecord other) {
        if (version != other.version) {
            return version > other.version ^ kind == KEY;
        }
        return origin != other.origin ? origin > other.origin : value > other.value;
    }

    long fingerprint() {
        return Mix.of(Mix.of(subject, version), Mix.of((long) kind << 32 | (long) scope << 16 | origin, value));
    }
}

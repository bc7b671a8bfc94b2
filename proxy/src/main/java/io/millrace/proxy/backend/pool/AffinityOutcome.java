package io.millrace.proxy.backend.pool;

import java.util.Locale;

/** What became of the tie between a client and its endpoint, in one request, connection or flow. */
public enum AffinityOutcome {
    /** It went to the endpoint that the client is bound to. */
    KEPT,
    /** The client was bound to the endpoint that it was given. */
    GIVEN,
    /** The client's endpoint could not be used: another one has it now, or nobody. */
    UNUSABLE,
    /** What the client is bound by means no endpoint of the pool: it was forged, or has gone. It was given another one. */
    IGNORED;

    private final String word = name().toLowerCase(Locale.ROOT);

    /** As logs have it. */
    public String word() {
        return word;
    }
}

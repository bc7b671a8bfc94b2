package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** What a {@link RequestFilter} returns: continue, respond at once, or pause and decide later. */
@NullMarked
public sealed interface Decision permits Decision.Continue, LocalResponse, Pause {

    Decision CONTINUE = Continue.INSTANCE;

    /** The request goes on to the next filter, or to the backend. */
    enum Continue implements Decision {
        INSTANCE
    }
}

package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import java.util.Locale;

/** Why a datagram went no further. */
public enum Drop {
    /** Its client's address is not among those that may begin a flow. */
    DENIED(Outcome.REFUSED),
    /** An operator has banned its client's address. */
    BANNED(Outcome.REFUSED),
    /** Its client has as many flows as one may have. */
    SOURCE_FULL(Outcome.SHED),
    /** The listener has as many flows as it may have, and none that could make room. */
    LISTENER_FULL(Outcome.SHED),
    /** The node has no descriptor or memory for one more flow. */
    NODE_FULL(Outcome.SHED),
    /** It would begin a flow, and the node is stopping. */
    STOPPING(Outcome.SHED),
    /** No endpoint of the pool can be used, or reached. */
    NO_ENDPOINT(Outcome.FAILED),
    /** The kernel has no room for more to the endpoint, or refused it. */
    ENDPOINT_SEND(null),
    /** The kernel has no room for more to clients. */
    CLIENT_SEND(null),
    /** The kernel refused what it was given for a client. */
    CLIENT_REFUSED(null),
    /** It exceeds the rate of the listener's bandwidth group. */
    BANDWIDTH(null);

    private final Cause cause;

    Drop(Outcome outcomeOrNull) {
        cause = outcomeOrNull == null ? null : new Cause(outcomeOrNull, name().toLowerCase(Locale.ROOT));
    }

    /** The outcome of the flow that the datagram would have begun; null if only a datagram is lost. */
    public Cause causeOrNull() {
        return cause;
    }
}

package io.millrace.proxy.stats.outcome;

import org.jspecify.annotations.NullMarked;

/**
 * An outcome with its reason.
 *
 * @param word the failure reason of the access log where there is one; never text from a client or a backend
 */
@NullMarked
public record Cause(Outcome outcome, String word) {

    public static final Cause SERVED = new Cause(Outcome.SERVED, "");
    /** The client left before a response was due. */
    public static final Cause CANCELLED = new Cause(Outcome.SERVED, "cancelled");

    public static final Cause BACKEND_5XX = new Cause(Outcome.FAILED, "backend_5xx");
    public static final Cause GRPC_ERROR = new Cause(Outcome.FAILED, "grpc_error");
    public static final Cause LOCAL_5XX = new Cause(Outcome.FAILED, "local_5xx");
    public static final Cause SLOW_POLICY = new Cause(Outcome.ABANDONED, "slow_policy");
    public static final Cause QUEUED = new Cause(Outcome.ABANDONED, "queued");
    public static final Cause SLOW_CONNECT = new Cause(Outcome.ABANDONED, "slow_connect");
    public static final Cause SLOW_RESPONSE = new Cause(Outcome.ABANDONED, "slow_response");
    public static final Cause STALLED_BODY = new Cause(Outcome.ABANDONED, "stalled_body");
    public static final Cause STALE = new Cause(Outcome.COVERED, "stale");
    public static final Cause LISTENER_FULL = new Cause(Outcome.SHED, "listener_full");
    public static final Cause NODE_FULL = new Cause(Outcome.SHED, "node_full");
    public static final Cause LOCAL_4XX = new Cause(Outcome.REFUSED, "local_4xx");
    public static final Cause CLOSED_PORT = new Cause(Outcome.REFUSED, "closed_port");
    public static final Cause BANNED = new Cause(Outcome.REFUSED, "banned");

    /** Whether an operator has turned this client away, which says nothing about the configuration or a backend. */
    public boolean byOperator() {
        return equals(BANNED) || word.equals("disconnected");
    }

    /** Whether it says something about the endpoint that had the request. */
    public boolean concernsEndpoint() {
        return switch (outcome) {
            case SERVED -> word.isEmpty();
            case FAILED -> true;
            case ABANDONED -> equals(SLOW_CONNECT) || equals(SLOW_RESPONSE) || equals(STALLED_BODY);
            case COVERED, SHED, REFUSED -> false;
        };
    }
}

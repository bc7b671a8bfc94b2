package io.millrace.proxy.traffic.http;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.policy.LocalResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Why an exchange did not end with its backend's answer, whose doing that was, and what the client is told.
 *
 * <p>The status is sent when no byte of the answer has left yet; otherwise the connection is ended so that the client
 * cannot take the answer for complete.
 */
public enum Failure {
    NO_ROUTE(Side.DOWNSTREAM, By.RULES, 404, "no route for this host and path"),
    MISDIRECTED(Side.DOWNSTREAM, By.RULES, 421, "this connection is for another host"),
    AMBIGUOUS(Side.DOWNSTREAM, By.RULES, 400, "ambiguous path or host"),
    HEAD_TIMEOUT(Side.DOWNSTREAM, By.CLIENT_TIME, 408, "timed out reading the request headers"),
    BODY_TIMEOUT(Side.DOWNSTREAM, By.CLIENT_TIME, 408, "timed out reading the request body"),
    BAD_BODY(Side.DOWNSTREAM, By.RULES, 400, "malformed request body"),
    BODY_TOO_LARGE(Side.DOWNSTREAM, By.RULES, 413, "request body too large"),
    /** It has ended the connection for it, as servers do over HTTP/2. */
    HEAD_TOO_LONG(Side.DOWNSTREAM, By.RULES, 431, "request headers too large for the backend"),
    /** The backend has given up a call of gRPC at the client's deadline, as both count the time. */
    CALL_DEADLINE(Side.DOWNSTREAM, By.CLIENT, 408, "client deadline exceeded"),
    CLIENT_GONE(Side.DOWNSTREAM, By.CLIENT, 0, "the client closed the connection"),
    UNAVAILABLE(Side.UPSTREAM, By.BACKEND, 503, "no endpoint can be reached"),
    QUEUE_FULL(Side.UPSTREAM, By.BACKEND, 503, "all endpoints are busy and the queue is full"),
    QUEUE_TIMEOUT(Side.UPSTREAM, By.BACKEND_TIME, 503, "timed out in the queue for an endpoint"),
    OVERLOADED(Side.UPSTREAM, By.BACKEND, 503, "the service is overloaded", 1),
    NO_TUNNEL(Side.UPSTREAM, By.BACKEND, 502, "the backend does not support WebSocket over HTTP/2"),
    HTTP1_REQUIRED(Side.UPSTREAM, By.BACKEND, 502, "the backend requires HTTP/1.1 for this request"),
    STREAM_REFUSED(Side.UPSTREAM, By.BACKEND, 503, "the backend refused the request"),
    TOO_LARGE_TO_RETRY(
            Side.UPSTREAM,
            By.BACKEND,
            503,
            "the backend closed the connection or stream, and the request was too large to retry"),
    BAD_ANSWER(Side.UPSTREAM, By.RULES, 502, "invalid HTTP response from the backend"),
    ANSWER_CUT(Side.UPSTREAM, By.BACKEND, 502, "the backend closed the connection before its response was complete"),
    HEAD_TOO_LATE(Side.UPSTREAM, By.BACKEND_TIME, 504, "timed out waiting for the backend's response"),
    STALLED(Side.UPSTREAM, By.BACKEND_TIME, 504, "stream idle timeout"),
    REQUEST_TIMEOUT(Side.UPSTREAM, By.BACKEND_TIME, 504, "request timeout"),
    OUT_OF_RESOURCES(Side.INTERNAL, By.RESOURCES, 503, "the load balancer is out of file descriptors"),
    OUT_OF_MEMORY(Side.INTERNAL, By.RESOURCES, 503, "the load balancer is short of memory"),
    BODY_UNREADABLE(Side.INTERNAL, By.RESOURCES, 500, "cannot read the response body"),
    BUFFER_UNREADABLE(Side.INTERNAL, By.RESOURCES, 500, "cannot read the buffered body"),
    DISCONNECTED(Side.INTERNAL, By.DISCONNECT, 503, "the load balancer ended the request"),
    FILTER_FAILED(Side.INTERNAL, By.FAULT, 500, "a filter failed"),
    BUG(Side.INTERNAL, By.FAULT, 500, "internal error");

    private static final List<Cause> CAUSES = Arrays.stream(values())
            .map(each -> new Cause(each.outcome(), each.word))
            .toList();

    private final Side side;
    private final By by;
    private final int status;
    private final String phrase;
    private final LocalResponse response;
    private final String word = name().toLowerCase(Locale.ROOT);

    Failure(Side side, By by, int status, String phrase) {
        this(side, by, status, phrase, 0);
    }

    Failure(Side side, By by, int status, String phrase, int retryAfterSeconds) {
        this.side = side;
        this.by = by;
        this.status = status;
        this.phrase = phrase;
        this.response = status == 0 ? null : response(status, phrase, retryAfterSeconds);
    }

    private static LocalResponse response(int status, String phrase, int retryAfterSeconds) {
        LocalResponse.Builder error = LocalResponse.error(status, phrase);
        if (retryAfterSeconds > 0) {
            error.header("Retry-After", Integer.toString(retryAfterSeconds));
        }
        return error.build();
    }

    private Outcome outcome() {
        return switch (this) {
            case QUEUE_FULL, QUEUE_TIMEOUT, OVERLOADED, OUT_OF_RESOURCES, OUT_OF_MEMORY -> Outcome.SHED;
            case DISCONNECTED -> Outcome.REFUSED;
            default -> side == Side.DOWNSTREAM ? Outcome.REFUSED : Outcome.FAILED;
        };
    }

    /** What the client got. Not for a client that has left, whose outcome depends on how long it waited. */
    public Cause cause() {
        return CAUSES.get(ordinal());
    }

    public Side side() {
        return side;
    }

    /** Who has ended the exchange, as the access log says it. */
    public By by() {
        return by;
    }

    /** Its name in the access log and in meters. */
    public String word() {
        return word;
    }

    /** Whether the request had a pool by then. */
    public boolean afterRouting() {
        return this != NO_ROUTE && this != MISDIRECTED && this != AMBIGUOUS && this != HEAD_TIMEOUT;
    }

    /** The status to answer with; 0 when there is nobody to answer. */
    public int status() {
        return status;
    }

    /** What the client is sent; null when there is nobody to answer. */
    public LocalResponse response() {
        return response;
    }

    public String phrase() {
        return phrase;
    }

    public static int grpcStatus(int status) {
        return switch (status) {
            case 400, 413, 414, 431 -> 13;
            case 401 -> 16;
            case 403 -> 7;
            case 404 -> 12;
            case 408 -> 4;
            case 429, 502, 503, 504 -> 14;
            case 501 -> 12;
            default -> 2;
        };
    }
}

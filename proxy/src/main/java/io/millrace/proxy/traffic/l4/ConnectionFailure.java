package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Why a connection that carries bytes did not end by the word of both its peers, and whose doing that was. */
public enum ConnectionFailure {
    /** The client reset it, or closed while bytes were on their way to it. */
    CLIENT_GONE(Side.DOWNSTREAM),
    /** Nothing has moved for the idle time, and no endpoint had bytes to take. */
    IDLE(Side.DOWNSTREAM),
    /** No endpoint could be reached. */
    UNAVAILABLE(Side.UPSTREAM),
    /** The endpoints were at their limit, and so was the queue. */
    QUEUE_FULL(Side.UPSTREAM),
    QUEUE_TIMEOUT(Side.UPSTREAM),
    /** The endpoint reset it, or closed while bytes were on their way to it. */
    ENDPOINT_GONE(Side.UPSTREAM),
    /** The endpoint has taken nothing of what waited for it for the idle time. */
    STALLED(Side.UPSTREAM),
    OUT_OF_RESOURCES(Side.INTERNAL),
    STOPPED(Side.INTERNAL),
    DISCONNECTED(Side.INTERNAL),
    BUG(Side.INTERNAL);

    private static final List<Cause> CAUSES =
            Arrays.stream(values()).map(ConnectionFailure::newCause).toList();

    private final Side side;
    private final String word = name().toLowerCase(Locale.ROOT);

    ConnectionFailure(Side side) {
        this.side = side;
    }

    static ConnectionFailure of(By by, Phase phase) {
        if (phase == Phase.QUEUE && (by == By.BACKEND || by == By.BACKEND_TIME)) {
            return by == By.BACKEND ? QUEUE_FULL : QUEUE_TIMEOUT;
        }
        return of(by, phase == Phase.DATA);
    }

    /** @param connected whether an endpoint was reached */
    public static ConnectionFailure of(By by, boolean connected) {
        return switch (by) {
            case CLIENT -> CLIENT_GONE;
            case CLIENT_TIME -> IDLE;
            case BACKEND -> connected ? ENDPOINT_GONE : UNAVAILABLE;
            case BACKEND_TIME -> STALLED;
            case RESOURCES -> OUT_OF_RESOURCES;
            case STOP -> STOPPED;
            case DISCONNECT -> DISCONNECTED;
            // No rule ends a connection that was let in.
            case FAULT, RULES -> BUG;
        };
    }

    private Cause newCause() {
        return switch (this) {
            case CLIENT_GONE, IDLE, STOPPED, DISCONNECTED -> Cause.SERVED;
            case QUEUE_FULL, QUEUE_TIMEOUT, OUT_OF_RESOURCES -> new Cause(Outcome.SHED, word);
            case UNAVAILABLE, ENDPOINT_GONE, STALLED, BUG -> new Cause(Outcome.FAILED, word);
        };
    }

    /** What the client got, unless it left before an endpoint was connected. */
    public Cause cause() {
        return CAUSES.get(ordinal());
    }

    public Side side() {
        return side;
    }

    /** Its name in the access log and in meters. */
    public String word() {
        return word;
    }
}

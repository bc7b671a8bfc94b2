package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import java.util.Locale;

/** Why a connection ended before its protocol began. */
public enum EntranceFailure {
    /** The client did not say what was expected in time. */
    TIMEOUT(By.CLIENT_TIME),
    /** It came from where no header of a proxy in front is believed. */
    UNTRUSTED_PROXY(By.RULES),
    /** The client's address is not among those that may connect. */
    DENIED(By.RULES),
    /** An operator has banned the client's address. */
    BANNED(By.RULES),
    /** The client has too many connections, or opens them too fast. */
    CONNECTION_LIMITED(By.RULES),
    /** It did not begin with the header of a proxy in front that was expected. */
    BAD_PROXY_HEADER(By.RULES),
    /** It began with HTTP where TLS was expected. */
    PLAIN_HTTP(By.RULES),
    /** It did not begin with a ClientHello that is sound. */
    BAD_HELLO(By.RULES),
    /** The client asked for a server that nothing here is for. */
    UNKNOWN_NAME(By.RULES),
    /** It fell to a {@code status} member of its route's split. */
    ROUTE_REFUSED(By.RULES),
    /** The two sides could not agree, or the client did not prove what it had to. */
    HANDSHAKE_FAILED(By.RULES),
    /** As many handshakes were in progress as may be, and it was the one too many, or silent in the place of another. */
    TOO_MANY_HANDSHAKES(By.RESOURCES),
    /** It left, or was dropped, while it waited for the worker to have time for its handshake. */
    HANDSHAKE_OVERLOAD(By.RESOURCES),
    /** It was closed to keep the node within its memory budget. */
    OUT_OF_MEMORY(By.RESOURCES),
    /** The client ended the connection. */
    CLIENT_GONE(By.CLIENT),
    /** The node or the listener was about to stop. */
    STOPPED(By.STOP),
    /** An operator ended it. */
    DISCONNECTED(By.DISCONNECT),
    /** A fault of the program's own. */
    BUG(By.FAULT);

    private final By by;
    private final Cause cause;
    private final String word = name().toLowerCase(Locale.ROOT);

    EntranceFailure(By by) {
        this.by = by;
        this.cause = switch (by) {
            case CLIENT, STOP, DISCONNECT -> null;
            case RULES, CLIENT_TIME -> new Cause(Outcome.REFUSED, word);
            case RESOURCES -> new Cause(Outcome.SHED, word);
            case FAULT, BACKEND, BACKEND_TIME -> new Cause(Outcome.FAILED, word);
        };
    }

    /** Null for a connection that has asked for nothing, such as another balancer's TCP health check. */
    public Cause causeOrNull() {
        return cause;
    }

    /** Who has ended the connection, as the access log says it. */
    By by() {
        return by;
    }

    /** Its name in the access log. */
    String word() {
        return word;
    }
}

package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.route.PreflightRule;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A policy that sees a request before the route's action. It runs on the event loop and must not block. */
@NullMarked
@FunctionalInterface
public interface RequestFilter {

    Decision apply(Request request);

    /** Whether it uses variables that only a log record holds, so that requests need one even without an access log. */
    default boolean needsRecord() {
        return false;
    }

    /** Whether it is a rate or concurrency limit, which also counts requests that a backend may read as its route's. */
    default boolean limitsRate() {
        return false;
    }

    /** Whether it is a guard that must follow authentication, because it uses what that learns about the user. */
    default boolean needsUser() {
        return false;
    }

    /** Whether it also guards CORS preflights. A limit does not: no script can read a preflight's 429. */
    default boolean guardsAnonymous() {
        return false;
    }

    /** Null unless it responds to CORS preflights. */
    default @Nullable PreflightRule preflightRule() {
        return null;
    }

    /** Whether this limit has the same count as the other, and is at least as strict. */
    default boolean covers(RequestFilter other) {
        return equals(other);
    }
}

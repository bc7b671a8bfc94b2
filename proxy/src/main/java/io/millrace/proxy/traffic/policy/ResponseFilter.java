package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/**
 * A policy that sees the head of every final response, and of a 101, before the client does: the backend's, a local
 * one, or an error. It runs on the event loop and must not block.
 */
@NullMarked
@FunctionalInterface
public interface ResponseFilter {

    void apply(Request request, Response response);

    /** Whether it uses variables that only a log record holds, so that requests need one even without an access log. */
    default boolean needsRecord() {
        return false;
    }
}

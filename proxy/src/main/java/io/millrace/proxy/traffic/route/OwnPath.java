package io.millrace.proxy.traffic.route;

import org.jspecify.annotations.NullMarked;

/**
 * The path that names a file directly, when a request has led to the file by another one.
 *
 * @param text for a fallback or target the whole path, otherwise what is appended to the request's
 */
@NullMarked
public record OwnPath(Kind kind, String text) {

    /** How the file was found. */
    public enum Kind {
        SUFFIX,
        INDEX,
        FALLBACK,
        /** A filter has set it, so any of its readings may be served. */
        TARGET
    }

    String resolve(String requested) {
        return kind == Kind.FALLBACK
                ? text
                : requested.substring(0, requested.length() - (requested.endsWith("/") ? 1 : 0)) + text;
    }

    /** Whether {@code passed} lacks a check with which {@code owner}, the route of this path, guards the file. */
    boolean needsMore(Route<?> owner, Route<?> passed) {
        return (kind == Kind.SUFFIX || kind == Kind.TARGET)
                ? !passed.checks().containsAll(owner.checks())
                : !passed.pageChecks().containsAll(owner.pageChecks());
    }
}

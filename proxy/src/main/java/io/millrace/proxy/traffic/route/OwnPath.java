package io.millrace.proxy.traffic.route;

import java.util.regex.Pattern;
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
        /** It is a compressed copy, whose original lacks the last extension. */
        COPY,
        INDEX,
        FALLBACK,
        /** A filter has set it, so any of its readings may be served. */
        TARGET
    }

    private static final Pattern COMPRESSED = Pattern.compile("(?i)\\.(?:gz|br|zst)$");

    /** The name or path without the extension of a compressed copy, if it has one. */
    public static String original(String name) {
        return COMPRESSED.matcher(name).replaceFirst("");
    }

    String resolve(String requested) {
        if (kind == Kind.FALLBACK) {
            return text;
        }
        String path = requested.substring(0, requested.length() - (requested.endsWith("/") ? 1 : 0)) + text;
        return kind == Kind.COPY ? original(PathReadings.decodeUnreserved(path)) : path;
    }

    /** Whether {@code passed} lacks a check with which {@code owner}, the route of this path, guards the file. */
    boolean needsMore(Route<?> owner, Route<?> passed) {
        return (kind != Kind.INDEX && kind != Kind.FALLBACK)
                ? !passed.checks().containsAll(owner.checks())
                : !passed.pageChecks().containsAll(owner.pageChecks());
    }
}

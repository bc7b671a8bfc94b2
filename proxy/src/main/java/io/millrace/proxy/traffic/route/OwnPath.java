package io.millrace.proxy.traffic.route;

import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The path that names a file directly, when a request has led to the file by another one.
 *
 * @param text for a fallback or target the whole path, otherwise what is appended to the request's
 * @param ofOriginal whether the file is a compressed copy, and this is its path without the last extension
 */
@NullMarked
public record OwnPath(Kind kind, String text, boolean ofOriginal) {

    /** How the file was found. */
    public enum Kind {
        SUFFIX,
        /** It is a compressed copy that Accept-Encoding has chosen. */
        ENCODING,
        INDEX,
        FALLBACK,
        /** A filter has set it, so any of its readings may be served. */
        TARGET
    }

    private static final Pattern COMPRESSED = Pattern.compile("(?i)\\.(?:gz|br|zst)$");

    public OwnPath(Kind kind, String text) {
        this(kind, text, false);
    }

    /** The path of the file of which this one is a compressed copy. */
    public OwnPath toOriginal() {
        return new OwnPath(kind, text, true);
    }

    /** The path of the compressed copy that is sent in place of this file. */
    public OwnPath toCopy(String extension) {
        return new OwnPath(kind == Kind.FALLBACK ? kind : Kind.ENCODING, text + extension);
    }

    /** The name or path without the extension of a compressed copy, if it has one. */
    public static String original(String name) {
        return COMPRESSED.matcher(name).replaceFirst("");
    }

    String resolve(String requested) {
        String path = kind == Kind.FALLBACK
                ? text
                : requested.substring(0, requested.length() - (requested.endsWith("/") ? 1 : 0)) + text;
        return ofOriginal ? original(PathReadings.decodeUnreserved(path)) : path;
    }

    /** Whether {@code passed} lacks a check with which {@code owner}, the route of this path, guards the file. */
    boolean needsMore(Route<?> owner, Route<?> passed) {
        return (kind == Kind.SUFFIX || kind == Kind.TARGET)
                ? !passed.checks().containsAll(owner.checks())
                : !passed.pageChecks().containsAll(owner.pageChecks());
    }
}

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

        /** It is a script, and PATH_INFO follows it in the request. */
        SCRIPT,

        /** It is the request's path without the script, which a front controller takes for the same. */
        PATH_INFO,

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

    /** The index after the first segment that ends with .php; -1 if there is none. */
    public static int scriptEnd(String path) {
        int ending = path.indexOf(".php/");
        return ending >= 0 ? ending + ".php".length() : path.endsWith(".php") ? path.length() : -1;
    }

    String resolve(String requested) {
        if (kind == Kind.SCRIPT || kind == Kind.PATH_INFO) {
            int end = scriptEnd(requested);
            if (end < 0 || end == requested.length()) {
                return requested;
            }
            return kind == Kind.SCRIPT
                    ? requested.substring(0, end)
                    : requested.substring(0, requested.lastIndexOf('/', end - 1)) + requested.substring(end);
        }
        String path = kind == Kind.FALLBACK
                ? text
                : requested.substring(0, requested.length() - (requested.endsWith("/") ? 1 : 0)) + text;
        return ofOriginal ? original(PathReadings.decodeUnreserved(path)) : path;
    }

    /** Whether {@code passed} lacks a check with which {@code owner}, the route of this path, guards the file. */
    boolean needsMore(Route<?> owner, Route<?> passed) {
        return (kind == Kind.SUFFIX || kind == Kind.TARGET || kind == Kind.SCRIPT || kind == Kind.PATH_INFO)
                ? !passed.checks().containsAll(owner.checks())
                : !passed.pageChecks().containsAll(owner.pageChecks());
    }
}

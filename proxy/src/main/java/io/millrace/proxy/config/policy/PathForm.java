package io.millrace.proxy.config.policy;

import org.jspecify.annotations.NullMarked;

/** The form in which matches and rewrites see the path of a request. */
@NullMarked
public enum PathForm {
    /** Dot segments are resolved, and unreserved characters decoded (RFC 3986 section 6.2.2). */
    NORMALIZED,
    /** As it was sent. */
    RAW,
    /** All escapes are decoded, slashes merged and dot segments resolved. */
    DECODED
}

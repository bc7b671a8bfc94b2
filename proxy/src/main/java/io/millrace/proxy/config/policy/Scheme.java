package io.millrace.proxy.config.policy;

import org.jspecify.annotations.NullMarked;

/** The scheme that the original client of a request used. */
@NullMarked
public enum Scheme {
    HTTP,
    HTTPS;

    public static Scheme of(boolean secure) {
        return secure ? HTTPS : HTTP;
    }

    public String word() {
        return this == HTTPS ? "https" : "http";
    }
}

package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** A compressed form of a body (RFC 9110 section 8.4.1). */
@NullMarked
public enum ContentCoding {
    ZSTD("zstd"),
    BROTLI("br"),
    GZIP("gzip");

    private final String token;

    ContentCoding(String token) {
        this.token = token;
    }

    /** Its name in {@code Accept-Encoding} and {@code Content-Encoding}. */
    public String token() {
        return token;
    }
}

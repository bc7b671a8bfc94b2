package io.millrace.proxy.config;

/** The version of HTTP that is spoken with endpoints. */
public enum UpstreamProtocol {
    /** What the endpoint chooses over TLS; HTTP/1.1 in clear text. */
    AUTO,
    /** HTTP/1.1. */
    H1,
    /** HTTP/2, in clear text by prior knowledge. */
    H2,

    /** FastCGI in place of HTTP. No key sets it: a pool has it if a {@code fastcgi} route uses it. */
    FASTCGI
}

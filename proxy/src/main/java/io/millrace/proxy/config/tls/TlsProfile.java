package io.millrace.proxy.config.tls;

/** Versions and ciphers of TLS by a name, as Mozilla's recommendations have them. */
public enum TlsProfile {
    /** TLS 1.3 alone. */
    MODERN,
    /** TLS 1.2 and 1.3, with forward secrecy and authenticated encryption in both. */
    INTERMEDIATE
}

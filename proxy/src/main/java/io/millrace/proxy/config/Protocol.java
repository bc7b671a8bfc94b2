package io.millrace.proxy.config;

import java.util.Locale;

/** What a listener speaks with its clients. */
public enum Protocol {
    /** HTTP/1.1 in clear text, and HTTP/2 where it is switched on. */
    HTTP,
    /** HTTP/1.1 and HTTP/2 over TLS that ends here. */
    HTTPS,
    /** Bytes, of whatever protocol. */
    TCP,
    /** Bytes over TLS that ends here. */
    TLS,
    /** TLS that ends at the backend; only the server name is read on the way. */
    TLS_PASSTHROUGH,
    /** Datagrams, of whatever protocol. */
    UDP;

    /** As the configuration writes it. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Whether requests are read, rather than bytes relayed. */
    public boolean speaksHttp() {
        return this == HTTP || this == HTTPS;
    }

    /** Whether no names are seen by which a pool could be chosen. */
    public boolean hasOnePool() {
        return this == TCP || this == UDP;
    }

    /** Whether TLS ends at the listener, so that it needs certificates. */
    public boolean endsTls() {
        return this == HTTPS || this == TLS;
    }

    /** Whether clients tell the name of the server they want before anything else. */
    public boolean tellsServerName() {
        return this != HTTP && this != TCP && this != UDP;
    }
}

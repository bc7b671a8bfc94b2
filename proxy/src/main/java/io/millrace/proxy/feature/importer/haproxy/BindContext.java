package io.millrace.proxy.feature.importer.haproxy;

import org.jspecify.annotations.NullMarked;

/**
 * What is the same for all clients of one address of a frontend.
 *
 * @param port 0 if it is not known, or {@link #ANY_PORT}
 * @param verified whether every client has a valid certificate
 * @param addressless whether clients have no IP address, as on a Unix socket
 */
@NullMarked
record BindContext(ProxySection frontend, boolean http, boolean tls, int port, boolean verified, boolean addressless) {

    /** For a range whose ports all behave alike, and for a pool whose endpoints have no port. */
    static final int ANY_PORT = -1;

    String scheme() {
        return tls ? "https" : "http";
    }

    int knownPort() {
        if (port <= 0) {
            throw new Untranslatable("it needs the listener's port, which is not known; set it and import again");
        }
        return port;
    }
}

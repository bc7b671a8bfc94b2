package io.millrace.proxy.config.tls;

import io.millrace.proxy.config.value.FileRef;

/**
 * Certificates that clients show.
 *
 * @param required whether a client that shows none is sent away; one that is not valid ends the handshake in any case
 * @param ca certificates of the authorities to trust, in PEM
 * @param crl certificates that were revoked, in PEM; null for none
 * @param forwardChain whether backends also get the certificates of the client's CAs
 */
public record ClientAuthConfig(boolean required, FileRef ca, FileRef crl, boolean forwardChain) {

    /** Without forwarding the chain. */
    public ClientAuthConfig(boolean required, FileRef ca, FileRef crl) {
        this(required, ca, crl, false);
    }
}

package io.millrace.proxy.config.tls;

import io.millrace.proxy.config.value.FileRef;
import java.util.List;

/**
 * TLS towards the endpoints of a pool.
 *
 * @param verify whether the certificate must be valid
 * @param verifyName whether a verified certificate must also be for the right name
 * @param ca certificates of the authorities to trust, in PEM; null for those of the JDK
 * @param serverName sent as SNI, and what the certificate must be for; null for the endpoint's own host name, or its
 *     address where it has none
 * @param certificate shown to endpoints that ask for one; null for none
 * @param alpn offered on connections that carry the bytes of clients who have agreed on nothing; empty for nothing
 * @param trust in place of {@code ca}; null for none
 */
public record PoolTlsConfig(
        boolean verify,
        boolean verifyName,
        FileRef ca,
        String serverName,
        CertificateFiles certificate,
        TlsProfile profile,
        List<String> alpn,
        BackendTrust trust) {
    public PoolTlsConfig {
        alpn = List.copyOf(alpn);
    }
}

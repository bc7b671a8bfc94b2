package io.millrace.proxy.config;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.config.tls.HstsConfig;
import io.millrace.proxy.config.tls.ManagedNames;
import io.millrace.proxy.config.tls.TicketConfig;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * TLS that ends at a listener.
 *
 * @param certificates from files; the first is for clients that ask for no name, or for an unknown one
 * @param alpn what is spoken inside, the preferred first; empty for whatever it is, and for https
 * @param handshakeTimeout first byte of a connection to the end of its handshake
 * @param maxHandshakes in progress at the same time on the listener
 * @param tickets null for off
 * @param clientAuth null for off
 * @param hsts null for off; https only
 * @param hostCertificates from memory
 * @param clientCas the hosts that ask for client certificates, with the CAs that they name. A wildcard covers one label,
 *     and an empty list exempts a name from it
 */
public record TlsConfig(
        List<CertificateFiles> certificates,
        UnknownNames unknownNames,
        TlsProfile profile,
        List<String> alpn,
        Duration handshakeTimeout,
        int maxHandshakes,
        TicketConfig tickets,
        ClientAuthConfig clientAuth,
        HstsConfig hsts,
        ManagedNames managed,
        TlsAlgorithmLists algorithms,
        List<HostCertificate> hostCertificates,
        Map<String, List<X509Certificate>> clientCas) {
    public TlsConfig {
        certificates = List.copyOf(certificates);
        alpn = List.copyOf(alpn);
        hostCertificates = List.copyOf(hostCertificates);
        clientCas = Map.copyOf(clientCas);
    }

    /** Without certificates from memory. */
    public TlsConfig(
            List<CertificateFiles> certificates,
            UnknownNames unknownNames,
            TlsProfile profile,
            List<String> alpn,
            Duration handshakeTimeout,
            int maxHandshakes,
            TicketConfig tickets,
            ClientAuthConfig clientAuth,
            HstsConfig hsts,
            ManagedNames managed,
            TlsAlgorithmLists algorithms) {
        this(
                certificates,
                unknownNames,
                profile,
                alpn,
                handshakeTimeout,
                maxHandshakes,
                tickets,
                clientAuth,
                hsts,
                managed,
                algorithms,
                List.of(),
                Map.of());
    }

    /** With all algorithms of the profile. */
    public TlsConfig(
            List<CertificateFiles> certificates,
            UnknownNames unknownNames,
            TlsProfile profile,
            List<String> alpn,
            Duration handshakeTimeout,
            int maxHandshakes,
            TicketConfig tickets,
            ClientAuthConfig clientAuth,
            HstsConfig hsts,
            ManagedNames managed) {
        this(
                certificates,
                unknownNames,
                profile,
                alpn,
                handshakeTimeout,
                maxHandshakes,
                tickets,
                clientAuth,
                hsts,
                managed,
                TlsAlgorithmLists.ALL);
    }

    /** With certificates from files alone. */
    public TlsConfig(
            List<CertificateFiles> certificates,
            UnknownNames unknownNames,
            TlsProfile profile,
            List<String> alpn,
            Duration handshakeTimeout,
            int maxHandshakes,
            TicketConfig tickets,
            ClientAuthConfig clientAuth,
            HstsConfig hsts) {
        this(
                certificates,
                unknownNames,
                profile,
                alpn,
                handshakeTimeout,
                maxHandshakes,
                tickets,
                clientAuth,
                hsts,
                ManagedNames.NONE);
    }

    /** A copy with these certificates from memory and these client CAs in place of its own. */
    public TlsConfig withHosts(List<HostCertificate> next, Map<String, List<X509Certificate>> nextClientCas) {
        return new TlsConfig(
                certificates,
                unknownNames,
                profile,
                alpn,
                handshakeTimeout,
                maxHandshakes,
                tickets,
                clientAuth,
                hsts,
                managed,
                algorithms,
                next,
                nextClientCas);
    }
}

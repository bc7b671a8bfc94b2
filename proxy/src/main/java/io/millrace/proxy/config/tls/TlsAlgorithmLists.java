package io.millrace.proxy.config.tls;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The algorithms that a listener offers.
 *
 * @param ciphers of TLS 1.2; BoringSSL cannot restrict those of TLS 1.3
 * @param curves the preferred first
 */
@NullMarked
public record TlsAlgorithmLists(List<String> ciphers, List<String> curves) {

    /** Post-quantum first: a client that offers it with a key share gets it in one round trip. */
    public static final TlsAlgorithmLists ALL = new TlsAlgorithmLists(
            List.of("AES-128-GCM", "AES-256-GCM", "CHACHA20"), List.of("X25519MLKEM768", "X25519", "P-256", "P-384"));

    /** Whether a cipher suite, by its IANA name, is offered. */
    public boolean allows(String suite) {
        return !suite.contains("_WITH_") || ciphers.stream().anyMatch(suite.replace('_', '-')::contains);
    }
}

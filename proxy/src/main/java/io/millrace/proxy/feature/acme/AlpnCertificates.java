package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.KeyedChain;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Identifier;
import org.shredzone.acme4j.util.CertificateUtils;

/** Makes the self-signed certificates of TLS-ALPN-01 (RFC 8737). Threading: one thread. */
@NullMarked
final class AlpnCertificates {
    /** acme4j signs them with RSA only. The key protects nothing, so one serves for all. */
    private @Nullable KeyPair key;

    /** By server name. */
    Map<String, KeyedChain> of(List<Challenge> challenges) throws GeneralSecurityException, IOException {
        Map<String, KeyedChain> byName = new HashMap<>();
        for (Challenge challenge : challenges) {
            if (key == null) {
                KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
                generator.initialize(2048);
                key = generator.generateKeyPair();
            }
            X509Certificate certificate = CertificateUtils.createTlsAlpn01Certificate(
                    key,
                    Identifier.dns(challenge.name()),
                    Base64.getUrlDecoder().decode(challenge.value()));
            byName.put(challenge.name(), new KeyedChain(List.of(certificate), key.getPrivate()));
        }
        return byName;
    }
}

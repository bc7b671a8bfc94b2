package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.KeyedChain;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A certificate chain and its private key, as they are stored and sent to peers.
 *
 * @param chain the certificate itself first, each as DER in base64
 * @param key an EC key as PKCS#8 in base64
 */
@NullMarked
record Credential(List<String> chain, String key) {
    static Credential of(KeyedChain parsed) throws CertificateException {
        List<String> chain = new ArrayList<>();
        for (X509Certificate certificate : parsed.chain()) {
            chain.add(AcmeKeys.base64(certificate.getEncoded()));
        }
        return new Credential(chain, AcmeKeys.base64(parsed.key().getEncoded()));
    }

    /** Throws unless it is a certificate for this name, with its own key. */
    KeyedChain parse(String name) throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (String each : chain) {
            certificates.add(
                    (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(AcmeKeys.bytes(each))));
        }
        KeyedChain parsed = new KeyedChain(certificates, AcmeKeys.privateKey(key));
        if (certificates.isEmpty() || !parsed.isFor(name)) {
            throw new CertificateException("the certificate is for another name or key");
        }
        return parsed;
    }

    /** The length of its text. */
    int size() {
        return key.length() + chain.stream().mapToInt(String::length).sum();
    }

    @Override
    public String toString() {
        return "Credential";
    }
}

package io.millrace.proxy.net.tls.keys;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Puts the certificates of a file into the order that TLS needs: the leaf, then the issuer of each. */
@NullMarked
public final class ChainOrder {
    private ChainOrder() {}

    /** Returns the chain of the first certificate that matches {@code key}, or an empty list if none does. */
    public static List<X509Certificate> chainOf(PrivateKey key, List<X509Certificate> certificates, Provider provider) {
        List<X509Certificate> unused = new ArrayList<>(new LinkedHashSet<>(certificates));
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next = unused.stream()
                .filter(certificate -> KeyMatch.matches(key, certificate.getPublicKey(), provider))
                .findFirst();
        while (next.isPresent()) {
            chain.add(next.get());
            unused.remove(next.get());
            next = issuerOf(next.get(), unused);
        }
        return List.copyOf(chain);
    }

    /** A CA can keep its name when it changes its key, so the signature decides between certificates of one name. */
    private static Optional<X509Certificate> issuerOf(X509Certificate issued, List<X509Certificate> candidates) {
        List<X509Certificate> named = candidates.stream()
                .filter(candidate -> candidate.getSubjectX500Principal().equals(issued.getIssuerX500Principal()))
                .toList();
        return named.stream()
                .filter(candidate -> named.size() == 1 || signed(candidate, issued))
                .findFirst()
                .or(() -> named.stream().findFirst());
    }

    private static boolean signed(X509Certificate issuer, X509Certificate issued) {
        try {
            issued.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}

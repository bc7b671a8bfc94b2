package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.config.value.FileRef;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Whose certificates are believed: those of some authorities, without those that were revoked.
 *
 * <p>Where lists of revoked certificates are given, there must be a valid one of each authority on the way to the root: a
 * certificate of which nobody says whether it was revoked is refused. Nothing is fetched from anywhere.
 *
 * @param authorities null for those of the JDK
 * @param revoked empty where no lists are given
 */
public record Trust(X509ExtendedTrustManager manager, List<X509Certificate> authorities, List<X509CRL> revoked) {

    private static final String PKIX = "PKIX";

    /** How long after its end the JDK still goes by a list, for clocks that differ. */
    private static final Duration LEEWAY = Duration.ofMinutes(15);

    public boolean isSameAs(Trust other) {
        return authorities == null
                ? other.authorities == null && issuers().equals(other.issuers())
                : authorities.equals(other.authorities) && revoked.equals(other.revoked);
    }

    private Set<X509Certificate> issuers() {
        return new HashSet<>(Arrays.asList(manager.getAcceptedIssuers()));
    }

    /** Equal where {@link #isSameAs} holds, also in another process. */
    public String fingerprint() throws IOException {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (X509Certificate authority : authorities) {
                digest.update(authority.getEncoded());
            }
            for (X509CRL list : revoked) {
                digest.update(list.getEncoded());
            }
            return HexFormat.of().formatHex(digest.digest());
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    /**
     * Whether lists that are not out of date tell of each certificate of a chain, up to an authority that is trusted itself.
     *
     * @param chain the certificate itself first, which was trusted once
     */
    public boolean tellsOf(Certificate[] chain, Instant now) {
        return revoked.isEmpty()
                || Arrays.stream(chain)
                        .map(X509Certificate.class::cast)
                        .takeWhile(each -> !authorities.contains(each))
                        .allMatch(each -> revoked.stream().anyMatch(list -> isOfIssuer(list, each, now)));
    }

    private static boolean isOfIssuer(X509CRL list, X509Certificate certificate, Instant now) {
        return list.getIssuerX500Principal().equals(certificate.getIssuerX500Principal())
                && !now.isAfter(Lifetime.end(list).plus(LEEWAY));
    }

    /**
     * The trust that files describe; null when they cannot be used, and then {@code loading} has problems.
     *
     * @param revokedOrNull null for none
     * @param beforeOrNull what the same files said before, of which stays what cannot be used now; null for nothing
     */
    public static Trust loadOrNull(FileRef authorities, FileRef revokedOrNull, Trust beforeOrNull, Loading loading) {
        boolean loaded = beforeOrNull != null;
        List<X509Certificate> roots = partsOrNull(authorities, Chain::certificates, loaded, loading);
        List<X509CRL> revoked =
                revokedOrNull == null ? List.of() : partsOrNull(revokedOrNull, Chain::revocations, loaded, loading);
        if (beforeOrNull != null) {
            roots = roots == null ? beforeOrNull.authorities : roots;
            revoked = revoked == null ? beforeOrNull.revoked : revoked;
        }
        if (roots == null || revoked == null) {
            return null;
        }
        try {
            return of(roots, revoked);
        } catch (MaterialException e) {
            loading.refuse(authorities, e);
            return beforeOrNull;
        }
    }

    /** A file that was loaded before and does not fit now must not stop the renewal of the certificates beside it. */
    private static <T> List<T> partsOrNull(FileRef file, Loading.Parser<T> parser, boolean loaded, Loading loading) {
        try {
            return loading.partsOrNull(file, parser);
        } catch (HeapRoom.FullException full) {
            if (!loaded) {
                throw full;
            }
            loading.refuse(file, file + ": " + full.getMessage());
            return null;
        }
    }

    /** @param revoked empty for none */
    public static Trust of(List<X509Certificate> authorities, List<X509CRL> revoked) throws MaterialException {
        return new Trust(manager(authorities, revoked), authorities, revoked);
    }

    /** The trust in the endpoints of a pool that a feature supplies. */
    public static Trust ofBackends(BackendTrust wanted) {
        try {
            List<X509Certificate> roots = wanted.authorities();
            Trust chains = roots.isEmpty() ? ofSystem() : of(roots, List.of());
            return wanted.hasNames()
                    ? new Trust(new AltNameTrust(chains.manager, wanted), chains.authorities, List.of())
                    : chains;
        } catch (MaterialException e) {
            throw new IllegalStateException("the JDK refuses parsed certificates as CAs", e);
        }
    }

    /** The authorities that the JDK trusts, which are those of the system where its packages say so. */
    public static Trust ofSystem() {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(PKIX);
            factory.init((KeyStore) null);
            return new Trust(manager(factory), null, List.of());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has no authorities to trust", e);
        }
    }

    private static X509ExtendedTrustManager manager(List<X509Certificate> roots, List<X509CRL> revoked)
            throws MaterialException {
        try {
            Set<TrustAnchor> anchors =
                    roots.stream().map(root -> new TrustAnchor(root, null)).collect(Collectors.toSet());
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, new X509CertSelector());
            parameters.setRevocationEnabled(!revoked.isEmpty());
            parameters.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(revoked)));
            TrustManagerFactory factory = TrustManagerFactory.getInstance(PKIX);
            factory.init(new CertPathTrustManagerParameters(parameters));
            return manager(factory);
        } catch (GeneralSecurityException e) {
            throw new MaterialException("it cannot be used: " + e.getMessage(), e);
        }
    }

    /** The JDK's own factory makes one, and of this kind. */
    private static X509ExtendedTrustManager manager(TrustManagerFactory factory) {
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** What judges the certificates of the other side where {@code provider} shakes hands. */
    public X509ExtendedTrustManager managerFor(Provider provider) {
        return provider == Provider.BORINGSSL ? new OutspokenTrust(manager) : manager;
    }
}

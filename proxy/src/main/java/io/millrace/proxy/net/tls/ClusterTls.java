package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.Trust;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * What a node shows to the other nodes of its cluster, and whom it believes, as of one configuration.
 *
 * <p>Threading: any thread but a worker, since files are read. The files may be read again while it is in use. Why by the JDK: the
 * cluster's library speaks over blocking sockets of the JDK.
 */
public final class ClusterTls {

    /** The key store is in memory only; the JDK wants a password for it all the same. */
    private static final char[] NO_SECRET = "in memory".toCharArray();

    private static final String ANY_USE = "2.5.29.37.0";
    private static final Set<String> BOTH_USES = Set.of("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");

    private final Plan plan;
    private volatile Material material;
    private Consumer<SSLContext> engine = context -> {};

    /**
     * What a cluster's TLS is made from.
     *
     * @param ca the authority whose certificates make members
     */
    public record Plan(CertificateFiles certificate, FileRef ca) {}

    /** What the files said when they were read. */
    private record Material(Identity identity, Trust trust, SSLContext context, Map<Path, FileStamp> stamps) {}

    private ClusterTls(Plan plan, Material material) {
        this.plan = plan;
        this.material = material;
    }

    /** Reads the files; null when they cannot be used, and then {@code loading} has problems. */
    public static ClusterTls loadOrNull(Plan plan, Loading loading) {
        Material material = materialOrNull(plan, null, loading);
        return material == null ? null : new ClusterTls(plan, material);
    }

    private static Material materialOrNull(Plan plan, Material beforeOrNull, Loading loading) {
        Identity read = Identity.loadOrNull(plan.certificate(), loading);
        Identity identity = read != null && isForBothEnds(read, loading)
                ? read.orValid(beforeOrNull == null ? null : beforeOrNull.identity, loading)
                : beforeOrNull == null ? null : beforeOrNull.identity;
        Trust trust = Trust.loadOrNull(plan.ca(), null, beforeOrNull == null ? null : beforeOrNull.trust, loading);
        if (identity == null || trust == null) {
            return null;
        }
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(
                    keys(identity.key(), identity.chain()).getKeyManagers(),
                    new TrustManager[] {trust.manager()},
                    null);
            return new Material(identity, trust, context, loading.stamps());
        } catch (GeneralSecurityException | IOException e) {
            loading.refuse(plan.certificate(), e);
            return null;
        }
    }

    public Plan plan() {
        return plan;
    }

    /** For both ends of a connection. */
    public SSLContext context() {
        return material.context;
    }

    /** The certificates that make members, the same bytes on all nodes however their files are written. */
    public byte[] authority() {
        return bytes(material.trust.authorities());
    }

    /** Who is given the context, now and whenever the files say something else, in place of who was before. */
    public synchronized void engine(Consumer<SSLContext> next) {
        engine = next;
        engine.accept(material.context);
    }

    /** How long the certificate is good. */
    List<Lifetime> lifetimes() {
        return List.of(material.identity.lifetime());
    }

    /** How the files of what is in force looked before they were read. */
    Map<Path, FileStamp> stamps() {
        return material.stamps;
    }

    /**
     * Reads the files again, and puts what they say in force for connections to come.
     *
     * <p>Errors: problems in {@code loading}, each of a file whose last good content stays in force.
     */
    synchronized void reread(Loading loading) {
        Material next = materialOrNull(plan, material, loading);
        if (next != null) {
            material = next;
            engine.accept(next.context);
        }
    }

    private static byte[] bytes(List<X509Certificate> certificates) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        certificates.stream().map(ClusterTls::encoded).sorted(Arrays::compare).forEach(all::writeBytes);
        return all.toByteArray();
    }

    private static byte[] encoded(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a certificate that was read has no encoding", e);
        }
    }

    /** A node is client of some nodes and server of others; a certificate for one of the two would work with some of them only. */
    private static boolean isForBothEnds(Identity identity, Loading loading) {
        FileRef chain = identity.files().chain();
        try {
            List<String> uses = identity.leaf().getExtendedKeyUsage();
            if (uses == null || uses.contains(ANY_USE) || uses.containsAll(BOTH_USES)) {
                return true;
            }
        } catch (CertificateParsingException e) {
            loading.refuse(chain, new MaterialException("its uses cannot be read: " + e.getMessage(), e));
            return false;
        }
        loading.refuse(
                chain,
                chain
                        + ": the certificate is for one end of a connection only (expected: the extended key usages serverAuth and"
                        + " clientAuth, or none)");
        return false;
    }

    /** What shows {@code chain}, whose first certificate belongs to {@code key}. */
    static KeyManagerFactory keys(PrivateKey key, List<X509Certificate> chain)
            throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("node", key, NO_SECRET, chain.toArray(X509Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, NO_SECRET);
        return keys;
    }
}

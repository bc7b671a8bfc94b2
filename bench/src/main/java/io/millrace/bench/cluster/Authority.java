package io.millrace.bench.cluster;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The authority of one cluster, made for one run. */
public final class Authority {
    private static final char[] PASSWORD = "lab".toCharArray();

    private final X509Bundle root;

    public Authority() {
        try {
            root = new CertificateBuilder()
                    .ecp256()
                    .subject("CN=lab")
                    .setIsCertificateAuthority(true)
                    .buildSelfSigned();
        } catch (Exception e) {
            throw new IllegalStateException("no certificate could be made", e);
        }
    }

    /** Writes what a member shows and believes into a file. */
    void write(String member, Path file) {
        try (OutputStream out = Files.newOutputStream(file)) {
            X509Bundle own =
                    new CertificateBuilder().ecp256().subject("CN=" + member).buildIssuedBy(root);
            KeyStore store = own.toKeyStore(PASSWORD);
            store.setCertificateEntry("authority", root.getCertificate());
            store.store(out, PASSWORD);
        } catch (Exception e) {
            throw new IllegalStateException("no certificate could be made", e);
        }
    }

    /** Writes the same as PEM, for nodes that read a configuration. */
    public void write(String member, Path certificate, Path key, Path authority) {
        try {
            X509Bundle own = new CertificateBuilder()
                    .ecp256()
                    .subject("CN=" + member)
                    .addExtendedKeyUsageServerAuth()
                    .addExtendedKeyUsageClientAuth()
                    .buildIssuedBy(root);
            Files.writeString(certificate, own.getCertificatePathPEM());
            Files.writeString(key, own.getPrivateKeyPEM());
            Files.writeString(authority, root.getCertificatePEM());
        } catch (Exception e) {
            throw new IllegalStateException("no certificate could be made", e);
        }
    }

    /** What a member shows and believes, out of its file. */
    static SSLContext context(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(in, PASSWORD);
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, PASSWORD);
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(file + " cannot be used", e);
        }
    }
}

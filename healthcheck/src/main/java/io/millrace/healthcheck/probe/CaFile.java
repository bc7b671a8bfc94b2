package io.millrace.healthcheck.probe;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A file of PEM certificates to trust.
 *
 * <p>Threading: any that may wait for a disk.
 * <br>Limits: {@link #MAX_BYTES}; four times what all public authorities together take.
 */
public final class CaFile {
    static final int MAX_BYTES = 1024 * 1024;

    private CaFile() {}

    /** Why {@code file} cannot be used, in words for whoever configured it; null if it can. */
    public static String refusalOrNull(Path file) {
        try {
            read(file);
            return null;
        } catch (NoSuchFileException missing) {
            return file + " does not exist";
        } catch (AccessDeniedException denied) {
            return file + " cannot be read: permission denied";
        } catch (IOException e) {
            return file + " cannot be read: " + e.getMessage();
        } catch (CertificateException e) {
            return file + " is no file of PEM certificates: " + e.getMessage();
        }
    }

    /** Errors: {@link CertificateException} for a file with a damaged certificate, or with none. */
    static List<X509Certificate> read(Path file) throws IOException, CertificateException {
        List<X509Certificate> certificates = certificates(bytes(file));
        if (certificates.isEmpty()) {
            throw new CertificateException("it holds no certificate");
        }
        return certificates;
    }

    private static List<X509Certificate> certificates(byte[] file) throws CertificateException {
        List<Pem.Block> blocks;
        try {
            blocks = Pem.unpack(file);
        } catch (CertificateException unknown) {
            if (Pem.isBinary(file)) {
                return fromTrustStore(file);
            }
            throw unknown;
        }
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<X509Certificate> certificates = new ArrayList<>();
        for (Pem.Block block : blocks) {
            if (block.isCertificate()) {
                certificates.add(
                        (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block.content())));
            }
        }
        return certificates;
    }

    private static List<X509Certificate> fromTrustStore(byte[] file) throws CertificateException {
        String fix = " (convert PKCS#12 with openssl pkcs12 -nokeys)";
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(new ByteArrayInputStream(file), new char[0]);
            for (String alias : Collections.list(store.aliases())) {
                if (store.isCertificateEntry(alias)) {
                    certificates.add((X509Certificate) store.getCertificate(alias));
                }
            }
        } catch (IOException | GeneralSecurityException e) {
            throw new CertificateException("it needs a password or has an unknown format" + fix, e);
        }
        if (certificates.isEmpty()) {
            throw new CertificateException("no certificate in it is marked as trusted" + fix);
        }
        return certificates;
    }

    private static byte[] bytes(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException("it is a directory");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("it is longer than " + MAX_BYTES + " bytes");
            }
            return bytes;
        }
    }
}

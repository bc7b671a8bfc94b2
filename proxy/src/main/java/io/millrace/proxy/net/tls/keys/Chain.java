package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Certificates and lists of revoked ones as they stand in PEM files, and the names that a certificate is for. */
public final class Chain {

    private static final int DNS_NAME = 2;

    private Chain() {}

    /** All certificates of a file that needs no password, in its order; at least one. */
    public static List<X509Certificate> certificates(byte[] file) throws MaterialException {
        return certificates(file, null);
    }

    /** @param passwordOrNull for a PKCS#12 file */
    static List<X509Certificate> certificates(byte[] file, char[] passwordOrNull) throws MaterialException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (Pem.Block block : CertificateFormats.blocks(file, passwordOrNull)) {
            if (block.isCertificate()) {
                certificates.add(certificate(block.content()));
            }
        }
        if (certificates.isEmpty()) {
            throw new MaterialException("it has no certificate (expected: at least one in PEM)");
        }
        return certificates;
    }

    static X509Certificate certificate(byte[] der) throws MaterialException {
        try {
            return (X509Certificate) factory().generateCertificate(new ByteArrayInputStream(der));
        } catch (GeneralSecurityException e) {
            throw new MaterialException("a certificate in it cannot be read: " + e.getMessage(), e);
        }
    }

    /** All lists of revoked certificates of a PEM file; at least one. */
    static List<X509CRL> revocations(byte[] pem) throws MaterialException {
        List<X509CRL> lists = new ArrayList<>();
        try {
            for (Pem.Block block : CertificateFormats.pemBlocks(pem)) {
                if (block.label().equals("X509 CRL")) {
                    lists.add(revocationList(block.content()));
                }
            }
        } catch (GeneralSecurityException e) {
            throw new MaterialException("a list in it cannot be read: " + e.getMessage(), e);
        }
        if (lists.isEmpty()) {
            throw new MaterialException(
                    "it has no list of revoked certificates (expected: at least one X509 CRL in PEM)");
        }
        return lists;
    }

    static X509CRL revocationList(byte[] der) throws GeneralSecurityException {
        return (X509CRL) factory().generateCRL(new ByteArrayInputStream(der));
    }

    private static CertificateFactory factory() throws CertificateException {
        return CertificateFactory.getInstance("X.509");
    }

    /**
     * The host names that a certificate is for, in lower case, wildcards as {@code *.example.com}: its alternative names, or its
     * common name where it has none of those.
     */
    public static Set<String> names(X509Certificate certificate) {
        Set<String> names = new LinkedHashSet<>();
        for (List<?> name : alternativeNames(certificate)) {
            if (name.get(0).equals(DNS_NAME)) {
                names.add(((String) name.get(1)).toLowerCase(Locale.ROOT));
            }
        }
        String commonName = names.isEmpty() ? commonNameOrNull(certificate) : null;
        if (commonName != null) {
            names.add(commonName.toLowerCase(Locale.ROOT));
        }
        return names;
    }

    private static Collection<List<?>> alternativeNames(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null ? List.of() : names;
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** The common name of a certificate's subject; null for none. */
    public static String commonNameOrNull(X509Certificate certificate) {
        try {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")) {
                    return part.getValue() instanceof String text ? text : null;
                }
            }
            return null;
        } catch (InvalidNameException e) {
            return null;
        }
    }
}

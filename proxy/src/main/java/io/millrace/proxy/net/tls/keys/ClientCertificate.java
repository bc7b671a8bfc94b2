package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.value.Sha256;
import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.security.auth.x500.X500Principal;

/**
 * What backends are told of the certificate that a client has shown.
 *
 * <p>A certificate that is not trusted ends the handshake, whether one is required or not; so there are two results: {@code SUCCESS},
 * and {@code NONE} where none was shown.
 *
 * <p>Why: a backend that looks at the subject alone, and forgets to look at the result, must not be led to believe somebody.
 *
 * <p>Spec: RFC 9440 for Client-Cert and Client-Cert-Chain; the others are what the configurations of other proxies have made usual. Names outside of ASCII are
 * written as RFC 4514 escapes them.
 */
public final class ClientCertificate {

    private static final byte[] NOT_SHOWN = "X-SSL-Client-Verify: NONE\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final HexFormat HEX = HexFormat.of();
    private static final int MAX_NAME = 2_048;

    /** OpenSSL's names of attribute types, as nginx sends them, where the JDK has none or another. */
    private static final Map<String, String> ATTRIBUTES = Map.ofEntries(
            Map.entry("1.2.840.113549.1.9.1", "emailAddress"),
            Map.entry("1.2.840.113549.1.9.2", "unstructuredName"),
            Map.entry("1.2.840.113549.1.9.8", "unstructuredAddress"),
            Map.entry("0.9.2342.19200300.100.1.3", "mail"),
            Map.entry("1.3.6.1.4.1.311.60.2.1.1", "jurisdictionL"),
            Map.entry("1.3.6.1.4.1.311.60.2.1.2", "jurisdictionST"),
            Map.entry("1.3.6.1.4.1.311.60.2.1.3", "jurisdictionC"),
            Map.entry("2.5.4.4", "SN"),
            Map.entry("2.5.4.5", "serialNumber"),
            Map.entry("2.5.4.9", "street"),
            Map.entry("2.5.4.12", "title"),
            Map.entry("2.5.4.13", "description"),
            Map.entry("2.5.4.15", "businessCategory"),
            Map.entry("2.5.4.17", "postalCode"),
            Map.entry("2.5.4.18", "postOfficeBox"),
            Map.entry("2.5.4.20", "telephoneNumber"),
            Map.entry("2.5.4.41", "name"),
            Map.entry("2.5.4.42", "GN"),
            Map.entry("2.5.4.43", "initials"),
            Map.entry("2.5.4.44", "generationQualifier"),
            Map.entry("2.5.4.46", "dnQualifier"),
            Map.entry("2.5.4.65", "pseudonym"),
            Map.entry("2.5.4.72", "role"),
            Map.entry("2.5.4.97", "organizationIdentifier"));

    private ClientCertificate() {}

    /** The lines of a request's head for a client that has shown none. Ownership: shared, not to be changed. */
    public static byte[] notShown() {
        return NOT_SHOWN;
    }

    /** The lines of a request's head for a client with a verified certificate; {@code chain} may be empty. */
    public static byte[] lines(X509Certificate certificate, List<Certificate> chain) {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        byte[] encoded = encoded(certificate);
        add(lines, "X-SSL-Client-Verify", "SUCCESS");
        add(lines, "X-SSL-Client-DN", name(certificate.getSubjectX500Principal()));
        add(lines, "X-SSL-Client-Issuer", name(certificate.getIssuerX500Principal()));
        add(lines, "X-SSL-Client-Serial", serial(certificate));
        add(lines, "X-SSL-Client-SHA256", HEX.formatHex(Sha256.of(encoded)));
        add(lines, "Client-Cert", byteSequence(certificate));
        if (!chain.isEmpty()) {
            List<String> items =
                    chain.stream().map(ClientCertificate::byteSequence).toList();
            add(lines, "Client-Cert-Chain", String.join(", ", items));
        }
        return lines.toByteArray();
    }

    /** In PEM and percent-encoded, as nginx's {@code $ssl_client_escaped_cert}. */
    public static String escapedPem(X509Certificate certificate) {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(encoded(certificate));
        String pem = "-----BEGIN CERTIFICATE-----\n" + lines + "\n-----END CERTIFICATE-----\n";
        return URLEncoder.encode(pem, StandardCharsets.US_ASCII).replace("+", "%20");
    }

    /** Whole bytes, without the zero byte that DER puts before a high bit. */
    private static String serial(X509Certificate certificate) {
        byte[] bytes = certificate.getSerialNumber().toByteArray();
        return HEX.formatHex(bytes, bytes.length > 1 && bytes[0] == 0 ? 1 : 0, bytes.length);
    }

    private static String byteSequence(Certificate certificate) {
        return ":" + Base64.getEncoder().encodeToString(encoded(certificate)) + ":";
    }

    private static void add(ByteArrayOutputStream lines, String name, String value) {
        lines.writeBytes((name + ": " + value + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /** A name in one line of ASCII. */
    public static String name(X500Principal principal) {
        StringBuilder text = new StringBuilder();
        for (byte octet : principal.getName(X500Principal.RFC2253, ATTRIBUTES).getBytes(StandardCharsets.UTF_8)) {
            if (text.length() > MAX_NAME) {
                break;
            }
            if (octet >= ' ' && octet < 0x7f) {
                text.append((char) octet);
            } else {
                text.append('\\').append(HEX.withUpperCase().toHexDigits(octet));
            }
        }
        return text.toString().strip();
    }

    static byte[] encoded(Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a certificate that was read has an encoding", e);
        }
    }
}

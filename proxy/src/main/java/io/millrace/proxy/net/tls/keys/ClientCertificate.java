package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.value.Sha256;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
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
        add(
                lines,
                "X-SSL-Client-Serial",
                HEX.formatHex(certificate.getSerialNumber().toByteArray()));
        add(lines, "X-SSL-Client-SHA256", HEX.formatHex(Sha256.of(encoded)));
        add(lines, "Client-Cert", byteSequence(certificate));
        if (!chain.isEmpty()) {
            List<String> items =
                    chain.stream().map(ClientCertificate::byteSequence).toList();
            add(lines, "Client-Cert-Chain", String.join(", ", items));
        }
        return lines.toByteArray();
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
        for (byte octet : principal.getName(X500Principal.RFC2253).getBytes(StandardCharsets.UTF_8)) {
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

    private static byte[] encoded(Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a certificate that was read has an encoding", e);
        }
    }
}

package io.millrace.healthcheck.probe;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the blocks of a PEM file (RFC 7468), and ignores the text between them. No message quotes the content. */
@NullMarked
public final class Pem {

    /** A block starts a line, or follows another block as after {@code cat}. It may have a byte order mark. */
    private static final Pattern BEGIN = Pattern.compile(
            "(?:^|(?<=-----))[ \\t\u00ef\u00bb\u00bf]*-----BEGIN ([A-Z0-9 ]{1,64})-----", Pattern.MULTILINE);

    private static final Pattern END = Pattern.compile("-----END ([A-Z0-9 ]{1,64})");

    private static final Set<String> CERTIFICATES = Set.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE");

    private Pem() {}

    /**
     * One block.
     *
     * @param label such as {@code CERTIFICATE}
     * @param fields the RFC 1421 headers of a traditional encrypted key
     */
    @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
    public record Block(String label, Map<String, String> fields, byte[] content) {

        public boolean isCertificate() {
            return CERTIFICATES.contains(label);
        }
    }

    /** Whether the file starts like ASN.1 (DER, PKCS#7, PKCS#12) and has no PEM block. */
    public static boolean isBinary(byte[] file) {
        return file.length > 0
                && file[0] == 0x30
                && !new String(file, StandardCharsets.ISO_8859_1).contains("-----BEGIN ");
    }

    /** As {@link #blocks}, with a block for each certificate in DER or in a PKCS#7 bundle. */
    public static List<Block> unpack(byte[] file) throws CertificateException {
        if (isBinary(file)) {
            return certificates(file);
        }
        List<Block> blocks = new ArrayList<>();
        for (Block block : blocks(file)) {
            blocks.addAll(block.label().equals("PKCS7") ? certificates(block.content()) : List.of(block));
        }
        return blocks;
    }

    private static List<Block> certificates(byte[] der) throws CertificateException {
        try {
            List<Block> blocks = new ArrayList<>();
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der))) {
                blocks.add(new Block("CERTIFICATE", Map.of(), certificate.getEncoded()));
            }
            return blocks;
        } catch (CertificateException e) {
            throw new CertificateException("its format is unknown (expected: PEM, PKCS#12, PKCS#7 or DER)", e);
        }
    }

    public static List<Block> blocks(byte[] file) throws CertificateException {
        String text = new String(file, StandardCharsets.ISO_8859_1);
        List<Block> blocks = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        Matcher end = END.matcher(text);
        // The body is most of a file, and a pattern is slow to cross it.
        for (int at = 0; begin.find(at); at = end.end()) {
            String label = begin.group(1);
            int dashes = text.indexOf("-----", begin.end());
            requireEnd(label, dashes >= 0 && end.region(dashes, text.length()).lookingAt() ? end.group(1) : null);
            blocks.add(block(label, text.substring(begin.end(), dashes)));
        }
        if (blocks.isEmpty() && text.contains("-\0-")) {
            throw new CertificateException("it is UTF-16 text (expected: PEM saved as UTF-8)");
        }
        return blocks;
    }

    private static void requireEnd(String label, @Nullable String end) throws CertificateException {
        if (!label.equals(end)) {
            throw new CertificateException(
                    "the block " + label + (end == null ? " has no end" : " ends as " + end) + " (expected: PEM)");
        }
    }

    private static Block block(String label, String body) throws CertificateException {
        Map<String, String> fields = new LinkedHashMap<>();
        StringBuilder base64 = new StringBuilder();
        for (String line : body.lines().map(String::strip).toList()) {
            int colon = line.indexOf(':');
            if (colon > 0 && base64.isEmpty()) {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            } else {
                base64.append(line.replace(" ", "").replace("\t", ""));
            }
        }
        try {
            return new Block(label, fields, Base64.getDecoder().decode(base64.toString()));
        } catch (IllegalArgumentException mayQuoteAKey) {
            throw new CertificateException("the block " + label + " is not base64 (expected: PEM)");
        }
    }
}

package io.millrace.healthcheck.probe;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the blocks of a PEM file (RFC 7468), and ignores the text between them. No message quotes the content. */
@NullMarked
public final class Pem {

    private static final String DASHES = "-----";
    private static final String BEGIN = DASHES + "BEGIN ";
    private static final String UTF_8_BOM = "\u00ef\u00bb\u00bf";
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
        return file.length > 0 && file[0] == 0x30 && !new String(file, StandardCharsets.ISO_8859_1).contains(BEGIN);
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

    /** Accepts what {@code cat} leaves before a block: a byte order mark, or the end of another block. */
    public static List<Block> blocks(byte[] file) throws CertificateException {
        String text = new String(file, StandardCharsets.ISO_8859_1);
        Iterator<String> lines = text.replace(UTF_8_BOM, "\n")
                .replace(DASHES + BEGIN, DASHES + "\n" + BEGIN)
                .lines()
                .iterator();
        List<Block> blocks = new ArrayList<>();
        while (lines.hasNext()) {
            String label = label(lines.next().strip(), BEGIN);
            if (label != null) {
                blocks.add(block(label, lines));
            }
        }
        if (blocks.isEmpty() && text.contains("-\0-")) {
            throw new CertificateException("it is UTF-16 text (expected: PEM saved as UTF-8)");
        }
        return blocks;
    }

    private static Block block(String label, Iterator<String> lines) throws CertificateException {
        Map<String, String> fields = new LinkedHashMap<>();
        StringBuilder base64 = new StringBuilder();
        while (lines.hasNext()) {
            String line = lines.next().strip();
            String end = label(line, DASHES + "END ");
            int colon = line.indexOf(':');
            if (label.equals(end)) {
                try {
                    return new Block(label, fields, Base64.getDecoder().decode(base64.toString()));
                } catch (IllegalArgumentException mayQuoteAKey) {
                    throw new CertificateException("the block " + label + " is not base64 (expected: PEM)");
                }
            } else if (end != null) {
                throw new CertificateException("the block " + label + " ends as " + end + " (expected: PEM)");
            } else if (colon > 0 && base64.isEmpty()) {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            } else {
                base64.append(line);
            }
        }
        throw new CertificateException("the block " + label + " has no end (expected: PEM)");
    }

    private static @Nullable String label(String line, String start) {
        int end = line.length() - DASHES.length();
        return line.startsWith(start) && line.endsWith(DASHES) && end > start.length()
                ? line.substring(start.length(), end)
                : null;
    }
}

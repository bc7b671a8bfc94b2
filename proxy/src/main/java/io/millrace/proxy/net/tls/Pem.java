package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.PemText;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The blocks of a PEM file; what stands between them is of no meaning.
 *
 * <p>Errors: {@link MaterialException} for a block without end, or with anything but base64 in it. Spec: RFC 7468, and the fields of
 * RFC 1421 that encrypted keys of old have.
 */
final class Pem {

    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";

    private Pem() {}

    /**
     * One block.
     *
     * @param label such as {@code CERTIFICATE}
     * @param fields those before the content, empty but for encrypted keys of old
     */
    record Block(String label, Map<String, String> fields, byte[] content) {}

    static List<Block> blocks(byte[] text) throws MaterialException {
        List<Block> blocks = new ArrayList<>();
        Open open = null;
        for (String raw : PemText.normalize(text).split("\n")) {
            String line = raw.strip();
            if (open == null) {
                open = isBoundary(line, BEGIN) ? new Open(label(line, BEGIN)) : null;
            } else if (isBoundary(line, END)) {
                blocks.add(open.ended(label(line, END)));
                open = null;
            } else {
                open.add(line);
            }
        }
        if (open != null) {
            throw new MaterialException("the block " + open.label + " has no end (expected: PEM)");
        }
        return blocks;
    }

    private static boolean isBoundary(String line, String kind) {
        return line.startsWith(kind) && line.endsWith(DASHES) && line.length() > kind.length() + DASHES.length();
    }

    private static String label(String line, String kind) {
        return line.substring(kind.length(), line.length() - DASHES.length());
    }

    /** A block that has begun. */
    private static final class Open {
        private final String label;
        private final Map<String, String> fields = new LinkedHashMap<>();
        private final StringBuilder base64 = new StringBuilder();

        Open(String label) {
            this.label = label;
        }

        void add(String line) {
            int colon = line.indexOf(':');
            if (colon > 0 && base64.length() == 0) {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            } else {
                base64.append(line);
            }
        }

        Block ended(String endLabel) throws MaterialException {
            if (!endLabel.equals(label)) {
                throw new MaterialException("the block " + label + " ends as " + endLabel + " (expected: PEM)");
            }
            try {
                return new Block(label, fields, Base64.getDecoder().decode(base64.toString()));
            } catch (IllegalArgumentException e) {
                throw new MaterialException("the block " + label + " is not base64 (expected: PEM)");
            }
        }
    }
}

package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.PemText;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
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
        Iterator<String> lines = List.of(PemText.normalize(text).split("\n")).iterator();
        while (lines.hasNext()) {
            String label = labelOrNull(lines.next().strip(), "-----BEGIN ");
            if (label != null) {
                blocks.add(block(label, lines));
            }
        }
        return blocks;
    }

    private static Block block(String label, Iterator<String> lines) throws MaterialException {
        Map<String, String> fields = new LinkedHashMap<>();
        StringBuilder base64 = new StringBuilder();
        while (lines.hasNext()) {
            String line = lines.next().strip();
            String end = labelOrNull(line, "-----END ");
            int colon = line.indexOf(':');
            if (label.equals(end)) {
                try {
                    return new Block(label, fields, Base64.getDecoder().decode(base64.toString()));
                } catch (IllegalArgumentException e) {
                    throw new MaterialException("the block " + label + " is not base64 (expected: PEM)");
                }
            } else if (end != null) {
                throw new MaterialException("the block " + label + " ends as " + end + " (expected: PEM)");
            } else if (colon > 0 && base64.length() == 0) {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            } else {
                base64.append(line);
            }
        }
        throw new MaterialException("the block " + label + " has no end (expected: PEM)");
    }

    private static String labelOrNull(String line, String start) {
        int end = line.length() - DASHES.length();
        return line.startsWith(start) && line.endsWith(DASHES) && end > start.length()
                ? line.substring(start.length(), end)
                : null;
    }
}

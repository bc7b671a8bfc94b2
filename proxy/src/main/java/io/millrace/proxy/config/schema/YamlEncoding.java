package io.millrace.proxy.config.schema;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Decodes a configuration file: UTF-8 or UTF-16, with or without a byte order mark (YAML 1.2, section 5.2). */
@NullMarked
public final class YamlEncoding {

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private YamlEncoding() {}

    /** The text of the file, or null after reporting why it has none. */
    public static @Nullable String decode(byte[] bytes, Reading reading) {
        if (bytes.length > FileLimits.bytes()) {
            reading.refuseFile(FileLimits.tooManyBytes());
            return null;
        }
        Charset charset = detect(bytes);
        String replaced = withoutMark(new String(bytes, charset));
        if (replaced.indexOf('\uFFFD') < 0) {
            return replaced;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        try {
            return withoutMark(charset.newDecoder().decode(buffer).toString());
        } catch (CharacterCodingException malformed) {
            // An editor with a legacy code page does no harm as long as only comments have non-ASCII characters.
            if (YamlTree.hasOnlyInComments(replaced, '\uFFFD')) {
                return replaced;
            }
            long line = 1
                    + new String(bytes, 0, buffer.position(), charset)
                            .chars()
                            .filter(c -> c == '\n')
                            .count();
            reading.refuseFile("is not %s text, byte %d on line %d (expected: a YAML file saved as UTF-8)"
                    .formatted(charset.name(), buffer.position() + 1, line));
            return null;
        }
    }

    /** Without a byte order mark the first character is ASCII, so a zero byte gives UTF-16 away. */
    private static Charset detect(byte[] bytes) {
        if (bytes.length < 2) {
            return StandardCharsets.UTF_8;
        }
        if (bytes[0] == 0 || (bytes[0] == (byte) 0xFE && bytes[1] == (byte) 0xFF)) {
            return StandardCharsets.UTF_16BE;
        }
        if (bytes[1] == 0 || (bytes[0] == (byte) 0xFF && bytes[1] == (byte) 0xFE)) {
            return StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }

    private static String withoutMark(String text) {
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }
}

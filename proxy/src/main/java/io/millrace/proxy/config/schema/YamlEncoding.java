package io.millrace.proxy.config.schema;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** Decodes a YAML file: UTF-8, or what its byte order mark says. */
@NullMarked
public final class YamlEncoding {

    private YamlEncoding() {}

    /** The text of the file, or null after reporting why it has none. */
    public static @Nullable String decode(byte[] bytes, Reading reading) {
        if (bytes.length > FileLimits.bytes()) {
            reading.refuseFile(FileLimits.tooManyBytes());
            return null;
        }
        // As chars in a growing buffer, and as a string.
        HeapRoom.require(3L * bytes.length);
        YamlUnicodeReader reader = new YamlUnicodeReader(new ByteArrayInputStream(bytes));
        try {
            return reader.readAllAsString();
        } catch (IOException malformed) {
            long line = 1
                    + new String(bytes, reader.getEncoding())
                            .chars()
                            .takeWhile(c -> c != '\uFFFD')
                            .filter(c -> c == '\n')
                            .count();
            reading.refuseFile("is not %s text on line %d (expected: a YAML file saved as UTF-8)"
                    .formatted(reader.getEncoding(), line));
            return null;
        }
    }
}

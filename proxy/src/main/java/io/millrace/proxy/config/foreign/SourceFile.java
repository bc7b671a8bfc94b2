package io.millrace.proxy.config.foreign;

import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The text of one input file.
 *
 * @param path as the user or an include named it
 * @param text without a byte order mark, and with LF for CRLF
 */
@NullMarked
public record SourceFile(Path path, String text) {

    /** The name in reports. */
    public String name() {
        return path.toString();
    }
}

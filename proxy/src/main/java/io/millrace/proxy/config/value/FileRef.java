package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Origin;
import java.nio.file.Path;

/**
 * A file that a configuration names, which nobody has looked at yet.
 *
 * <p>Why: relative names belong to the folder of the configuration, so that it can be moved with its files, and means
 * the same wherever the program was started.
 *
 * @param path found from the folder of the configuration file
 * @param origin where the file is named; two that name the same file are equal wherever they do so
 */
public record FileRef(Path path, Origin origin) {

    /** The path as it appears in messages. */
    @Override
    public String toString() {
        return path.toString();
    }
}

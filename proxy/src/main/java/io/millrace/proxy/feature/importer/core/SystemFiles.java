package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Files of this machine that the old program consults without naming them. */
@NullMarked
public final class SystemFiles {

    private SystemFiles() {}

    /** None if the file cannot be read. */
    public static Stream<String> lines(String path, Translation out) {
        try {
            SourceFile file = out.files().readNamed(Path.of(path));
            return file == null ? Stream.of() : file.text().lines();
        } catch (ImportException unreadable) {
            return Stream.of();
        }
    }
}

package io.millrace.proxy.feature.importer;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.core.ImportReport;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Imports source text for tests. */
public final class Imports {

    private Imports() {}

    /** Writes the source to a file in the directory, and imports it. {@code @DIR@} stands for the directory. */
    public static ImportResult of(Path directory, String fileName, String source) throws IOException, ImportException {
        Path file = Files.writeString(directory.resolve(fileName), source.replace("@DIR@", directory.toString()));
        return Importer.run(List.of(file), null, Map.of());
    }

    /** The configuration of an import that refused nothing, left nothing unread and is valid. */
    public static Config valid(Path directory, ImportResult result) {
        if (result.report().refused() > 0 || report(result).contains(ImportReport.NOT_READ)) {
            throw new AssertionError(describe(result));
        }
        return config(directory, result);
    }

    /** The configuration of an import that is valid, even if it refused directives. */
    public static Config config(Path directory, ImportResult result) {
        ConfigReader.Result read = read(directory, result);
        if (read instanceof ConfigReader.Valid valid) {
            return valid.config();
        }
        throw new AssertionError(read + "\n" + describe(result));
    }

    public static ConfigReader.Result read(Path directory, ImportResult result) {
        return ConfigReader.read(directory.resolve("millrace.yaml").toString(), result.yaml());
    }

    public static String report(ImportResult result) {
        return String.join("\n", result.report().lines());
    }

    static String describe(ImportResult result) {
        return result.yaml() + report(result);
    }
}

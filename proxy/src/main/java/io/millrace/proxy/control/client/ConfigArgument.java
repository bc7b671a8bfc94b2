package io.millrace.proxy.control.client;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import java.io.PrintWriter;
import java.nio.file.Path;
import picocli.CommandLine.Parameters;

/** The configuration file that a command line names. */
public final class ConfigArgument {
    @Parameters(paramLabel = "FILE", description = "Configuration file (YAML).")
    private Path file;

    public Path file() {
        return file;
    }

    /** The configuration in the file; null when it has problems, which are then on {@code err}, as are its warnings. */
    public Config readOrNull(PrintWriter err) {
        ConfigReader.Valid read = readWithTextOrNull(err);
        return read == null ? null : read.config();
    }

    /** As {@link #readOrNull}, with the text. */
    public ConfigReader.Valid readWithTextOrNull(PrintWriter err) {
        ConfigReader.Valid read = ConfigFile.readOrNull(file, err);
        if (read == null) {
            return null;
        }
        read.warnings().forEach(warning -> err.println("millrace: warning: " + warning));
        return read;
    }
}

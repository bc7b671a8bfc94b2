package io.millrace.proxy.cli;

import io.millrace.proxy.config.LogConfig.Format;
import io.millrace.proxy.config.LogConfig.Level;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The logging flags of the commands that run a node. */
@NullMarked
final class LogOptions {

    @Option(
            names = "--log-level",
            paramLabel = "LEVEL",
            converter = LevelConverter.class,
            description = "error, warn, info or debug. Overrides log.level (default: info).")
    private @Nullable Level level;

    @Option(
            names = "--log-format",
            paramLabel = "FORMAT",
            converter = FormatConverter.class,
            description = "text or json. Overrides log.format (default: text).")
    private @Nullable Format format;

    @Nullable
    Level level() {
        return level;
    }

    @Nullable
    Format format() {
        return format;
    }

    /** Call before anything is logged. */
    void apply() {
        ProcessLog.useFlags(level, format);
    }

    static final class LevelConverter implements ITypeConverter<Level> {
        @Override
        public Level convert(String text) {
            return converted(text, Level::parse);
        }
    }

    static final class FormatConverter implements ITypeConverter<Format> {
        @Override
        public Format convert(String text) {
            return converted(text, Format::parse);
        }
    }

    private static <T> T converted(String text, Function<String, T> parse) {
        try {
            return parse.apply(text);
        } catch (IllegalArgumentException unknown) {
            throw new TypeConversionException(unknown.getMessage());
        }
    }
}

package io.millrace.proxy.config;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import org.jspecify.annotations.NullMarked;

/** The settings of the process log. Access logs have their own, in {@link AccessLogConfig}. */
@NullMarked
public record LogConfig(Level level, Format format) {

    public static final LogConfig DEFAULT = new LogConfig(Level.INFO, Format.TEXT);

    /** The least severe kind of line that is logged. */
    public enum Level {
        ERROR,
        WARN,
        INFO,
        DEBUG;

        /** Parses a level as the file spells it. Errors: {@link IllegalArgumentException} with the choices. */
        public static Level parse(String text) {
            return LogConfig.parse(Level.class, text);
        }
    }

    /** How a line is written. */
    public enum Format {
        TEXT,
        JSON;

        /** Parses a format as the file spells it. Errors: {@link IllegalArgumentException} with the choices. */
        public static Format parse(String text) {
            return LogConfig.parse(Format.class, text);
        }
    }

    private static <T extends Enum<T>> T parse(Class<T> type, String text) {
        try {
            return Scalars.oneOf(type).parse().value(text);
        } catch (Refused refused) {
            throw new IllegalArgumentException(refused.message(text), refused);
        }
    }
}

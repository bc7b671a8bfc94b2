package io.millrace.proxy.config.spec;

import static java.util.Objects.requireNonNullElse;

import io.millrace.proxy.config.LogConfig;
import io.millrace.proxy.config.LogConfig.Format;
import io.millrace.proxy.config.LogConfig.Level;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code log}. */
@NullMarked
public final class LogSpec {
    private static final ScalarType<Level> LEVELS = Scalars.oneOf(Level.class);
    private static final ScalarType<Format> FORMATS = Scalars.oneOf(Format.class);

    private static final Key<Level> LEVEL =
            Key.withDefault("level", LEVELS, "info", "Least severe level that is logged; --log-level overrides it");
    private static final Key<Format> FORMAT =
            Key.withDefault("format", FORMATS, "text", "json writes one object per line; --log-format overrides it");

    static final Section SECTION = new Section(List.of(LEVEL, FORMAT));

    private LogSpec() {}

    /** Also works for an invalid file: a section or value that was rejected gets its default. */
    public static LogConfig build(@Nullable Values log) {
        return log == null
                ? LogConfig.DEFAULT
                : new LogConfig(
                        requireNonNullElse(log.of(LEVEL), LogConfig.DEFAULT.level()),
                        requireNonNullElse(log.of(FORMAT), LogConfig.DEFAULT.format()));
    }
}

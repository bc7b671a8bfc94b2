package io.millrace.proxy.traffic.log;

import io.millrace.proxy.net.loop.WallClock;
import java.io.StringWriter;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/** One log event in the JSON format. */
@NullMarked
public record JsonLine(
        Instant time,
        String level,
        String logger,
        String thread,
        String message,
        @Nullable String stack) {

    /** ASCII output is valid UTF-8 whatever the encoding of standard error is. */
    private static final JsonFactory JSON =
            JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

    /** An event of the current thread that bypasses the log's queue and level. */
    public static JsonLine now(String level, String logger, String message, @Nullable String stack) {
        return new JsonLine(
                WallClock.source().instant(),
                level,
                logger,
                Thread.currentThread().getName(),
                message,
                stack);
    }

    /** The JSON object, followed by a line feed. */
    public String encode() {
        StringWriter line = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), line)) {
            out.writeStartObject();
            out.writeStringProperty("time", TIME.format(time));
            out.writeStringProperty("level", level.toLowerCase(Locale.ROOT));
            out.writeStringProperty("logger", logger);
            out.writeStringProperty("thread", thread);
            out.writeStringProperty("message", message);
            if (stack != null) {
                out.writeStringProperty("stack", stack);
            }
            out.writeEndObject();
        }
        return line.append('\n').toString();
    }
}

package io.millrace.proxy.traffic.log;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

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
        try (JsonGenerator out = JSON.createGenerator(line)) {
            out.writeStartObject();
            out.writeStringField("time", TIME.format(time));
            out.writeStringField("level", level.toLowerCase(Locale.ROOT));
            out.writeStringField("logger", logger);
            out.writeStringField("thread", thread);
            out.writeStringField("message", message);
            if (stack != null) {
                out.writeStringField("stack", stack);
            }
            out.writeEndObject();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return line.append('\n').toString();
    }
}

package io.millrace.proxy.control.client;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.control.report.Words;
import java.lang.reflect.Type;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.deser.DeserializationProblemHandler;

/**
 * Reads the response of a node of any release as a report record. An unknown member is ignored, and an unknown
 * constant is null. A missing list is empty, and any other missing member is null, 0 or false.
 */
@NullMarked
public final class ReportReader {

    public static final ObjectMapper MAPPER = JsonMappers.builder()
            .withConfigOverride(
                    List.class, list -> list.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
            .addHandler(new Constants())
            .build();

    private ReportReader() {}

    static <T> T read(String json, Class<T> type) throws CommandFailure {
        try {
            T report = MAPPER.readValue(json, type);
            if (report == null) {
                throw unexpected("is empty");
            }
            return report;
        } catch (StreamReadException notJson) {
            throw unexpected("is no JSON");
        } catch (JacksonException other) {
            throw unexpected("is no " + type.getSimpleName());
        }
    }

    /** One member of a response; null if it is missing. */
    @SuppressWarnings("TypeParameterUnusedInFormals") // The type stands for T.
    public static <T> @Nullable T member(String json, String name, Type type) throws CommandFailure {
        try (JsonParser in = MAPPER.createParser(json)) {
            for (in.nextToken(); in.nextName() != null; in.skipChildren()) {
                in.nextToken();
                if (name.equals(in.currentName())) {
                    return MAPPER.readValue(in, MAPPER.constructType(type));
                }
            }
            return null;
        } catch (JacksonException other) {
            throw unexpected("has an unknown form of " + name);
        }
    }

    public static CommandFailure unexpected(String what) {
        return CommandFailure.failed(
                "the answer " + what + " (expected: --address names an admin listener of Millrace)");
    }

    /** Jackson asks this for each constant, because the API does not write them by their Java names. */
    private static final class Constants extends DeserializationProblemHandler {
        @Override
        public @Nullable Object handleWeirdStringValue(
                DeserializationContext context, Class<?> type, String word, String failure) {
            if (!type.isEnum()) {
                return NOT_HANDLED;
            }
            return Stream.of(type.getEnumConstants())
                    .filter(constant -> Words.word((Enum<?>) constant).equals(word))
                    .findFirst()
                    .orElse(null);
        }
    }
}

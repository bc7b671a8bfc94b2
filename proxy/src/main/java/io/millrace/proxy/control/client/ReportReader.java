package io.millrace.proxy.control.client;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.control.report.Words;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads the response of a node of any release as a report record. An unknown member is ignored, and an unknown
 * constant is null. A missing list is empty, and any other missing member is null, 0 or false.
 */
@NullMarked
public final class ReportReader {

    public static final ObjectMapper MAPPER = JsonMappers.builder()
            .withConfigOverride(
                    List.class, list -> list.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
            .enable(EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
            .addModule(new SimpleModule()
                    .setDeserializerModifier(new Constants())
                    .setValueInstantiators(new RecordConstructors()))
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

    /** Some members of a response by name, from one pass over it. Those that are missing are left out. */
    public static Map<String, Object> members(String json, Map<String, Type> types) throws CommandFailure {
        Map<String, Object> members = new HashMap<>();
        String name = "its members";
        try (JsonParser in = MAPPER.createParser(json)) {
            for (in.nextToken(); in.nextName() != null; in.skipChildren()) {
                name = in.currentName();
                in.nextToken();
                Type type = types.get(name);
                if (type != null) {
                    members.put(name, MAPPER.readValue(in, MAPPER.constructType(type)));
                }
            }
            return members;
        } catch (JacksonException other) {
            throw unexpected("has an unknown form of " + name);
        }
    }

    public static CommandFailure unexpected(String what) {
        return CommandFailure.failed(
                "the answer " + what + " (expected: --address names an admin listener of Millrace)");
    }

    /** The API does not write constants by their Java names. */
    @SuppressWarnings("serial") // Never serialized.
    private static final class Constants extends ValueDeserializerModifier {
        @Override
        public ValueDeserializer<?> modifyEnumDeserializer(
                DeserializationConfig config,
                JavaType type,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> usual) {
            Map<String, Object> byWord = new HashMap<>();
            for (Object constant : type.getRawClass().getEnumConstants()) {
                byWord.put(Words.word((Enum<?>) constant), constant);
            }
            return new ValueDeserializer<Object>() {
                @Override
                public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
                    Object constant = in.hasToken(JsonToken.VALUE_STRING) ? byWord.get(in.getString()) : null;
                    return constant != null ? constant : usual.deserialize(in, context);
                }
            };
        }
    }
}

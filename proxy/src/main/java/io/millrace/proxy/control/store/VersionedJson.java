package io.millrace.proxy.control.store;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.millrace.proxy.config.value.JsonMappers;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A format: one record as a JSON object with a {@code version}. The names of the record's components are part of
 * it. A reader ignores members that it does not know; any other change needs a new version.
 */
@NullMarked
public record VersionedJson<T extends Record>(int version, Class<T> type) {

    private static final ObjectMapper MAPPER = JsonMappers.builder()
            .changeDefaultNullHandling(unused -> JsonSetter.Value.forContentNulls(Nulls.FAIL))
            .build();

    public byte[] write(T content) {
        ObjectNode all = MAPPER.createObjectNode().put("version", version);
        all.setAll(MAPPER.<ObjectNode>valueToTree(content));
        return all.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** The message of a failure never quotes the content, which may hold a key. */
    public T read(byte[] bytes) throws IOException {
        try {
            JsonNode all = MAPPER.readTree(bytes);
            int found = all.path("version").asInt(0);
            if (found != version) {
                throw new IOException("of format version " + found + " (expected: " + version + ")");
            }
            T content = MAPPER.treeToValue(all, type);
            requireComplete(content);
            return content;
        } catch (JacksonException | ReflectiveOperationException malformed) {
            throw new IOException("damaged: not the expected JSON");
        }
    }

    /** Refuses null in any component that is not {@code @Nullable}. */
    private static void requireComplete(Object value) throws IOException, ReflectiveOperationException {
        if (value instanceof Collection<?> items) {
            for (Object item : items) {
                requireComplete(item);
            }
        } else if (value instanceof Map<?, ?> map) {
            requireComplete(map.values());
        } else if (value instanceof Record) {
            for (RecordComponent component : value.getClass().getRecordComponents()) {
                component.getAccessor().setAccessible(true);
                Object member = component.getAccessor().invoke(value);
                if (member != null) {
                    requireComplete(member);
                } else if (!component.getAnnotatedType().isAnnotationPresent(Nullable.class)) {
                    throw new IOException("damaged: no member " + component.getName());
                }
            }
        }
    }
}

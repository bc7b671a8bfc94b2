package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The JSON of the stored files and of the reports to peers. The names of the records' components are part of both
 * formats. A reader ignores members that it does not know; any other change needs a new version.
 */
@NullMarked
final class AcmeJson {
    static final int VERSION = 1;

    static final int MAX_BYTES = 4 << 20;
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .defaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
            .build();

    private AcmeJson() {}

    /** An object with the members of the record and {@code version}. */
    static byte[] write(Record content) {
        ObjectNode all = MAPPER.createObjectNode().put("version", VERSION);
        all.setAll(MAPPER.<ObjectNode>valueToTree(content));
        return all.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** The message of a failure never quotes the content, which may hold a key. */
    static <T extends Record> T read(InputStream in, Class<T> type) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES);
        try {
            JsonNode all = MAPPER.readTree(bytes);
            int version = all.path("version").asInt();
            if (version != VERSION) {
                throw new IOException("format version " + version + " (expected: " + VERSION + ")");
            }
            T content = MAPPER.treeToValue(all, type);
            requireComplete(content);
            return content;
        } catch (JacksonException | ReflectiveOperationException malformed) {
            throw new IOException("not the expected JSON");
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
                Object member = component.getAccessor().invoke(value);
                if (member != null) {
                    requireComplete(member);
                } else if (!component.getAnnotatedType().isAnnotationPresent(Nullable.class)) {
                    throw new IOException("no member " + component.getName());
                }
            }
        }
    }
}
